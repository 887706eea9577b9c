import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import type { HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import { logRefusedCredentials } from './credential-log.ts';

function open() {
  const lines: string[] = [];
  let [why, nowMilliseconds] = ['', 0];
  const authenticate = logRefusedCredentials(
    async () => ({ kind: 'refused', why }),
    createLog((line) => lines.push(line), 'info'),
    () => nowMilliseconds,
  );
  const refuse = async (reason: string, atMilliseconds = 0): Promise<void> => {
    [why, nowMilliseconds] = [reason, atMilliseconds];
    t.same(await authenticate({ remoteAddress: '192.0.2.1' } as HttpRequest), { kind: 'refused', why });
  };
  return { lines, refuse };
}

t.test('logRefusedCredentials logs each reason once a minute', async (t) => {
  const { lines, refuse } = open();
  await refuse('x509: certificate has expired or is not yet valid');
  await refuse('x509: certificate has expired or is not yet valid', 59_999);
  await refuse('x509: certificate signed by unknown authority', 59_999);
  t.equal(lines.length, 2);
  t.match(lines[0], /refused a credential address=192\.0\.2\.1 reason="x509: certificate has expired/);
  await refuse('x509: certificate has expired or is not yet valid', 60_000);
  t.equal(lines.length, 3);
});

t.test('logRefusedCredentials limits the number and the length of its lines', async (t) => {
  const { lines, refuse } = open();
  for (const time of ['10:00', '10:01']) await refuse(`the token has expired at ${time}`);
  t.equal(lines.length, 1, 'reasons that differ only in numbers count as one');
  for (let index = 0; index < 100; index += 1) await refuse('x'.repeat(index + 1_000 * (index % 2)));
  t.equal(lines.length, 20);
  t.ok(lines.every((line) => line.length < 400));
});
