import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { auditSchema } from '../../../config/audit-schema.ts';
import type { ConfigInForce } from '../../../config/cluster-settings.ts';
import { registry } from '../../../kubernetes/apiserver/handlers/testing/open-kind.ts';
import type { Surrounded } from '../../../kubernetes/apiserver/http/around.ts';
import { readRequest } from '../../../kubernetes/apiserver/request/request-info.ts';
import { AuditSyslog } from './audit-syslog.ts';
import { followAudit } from './follow-audit.ts';

function open(t: Test, settings: object = {}) {
  const dataDirectory = t.testdir();
  const config = { dataDirectory, api: { audit: auditSchema.parse(settings) } } as ConfigInForce;
  const clock = { now: 0 };
  const log = createLog(() => {});
  const audit = followAudit(
    { config: () => config, log, registry, nowMilliseconds: () => clock.now },
    () => {},
  );
  const ask = async (name: string, { search = '', headers = {}, code = 200, auditId = 'id' } = {}) => {
    const [path, query] = ['/api/v1/namespaces/shop/secrets/db', new URLSearchParams(search)];
    const user = { name, uid: '', groups: [], extra: {} };
    const request = { path, query, headers, remoteAddress: '::ffff:192.0.2.1' };
    const asked = {
      auditId,
      request,
      info: readRequest('GET', path, query),
      asker: user,
      user,
      annotations: {},
    };
    await audit.around(asked as unknown as Surrounded, async () => ({ code, headers: {}, body: [] }));
    await audit.close();
  };
  const lines = () => readFileSync(path.join(dataDirectory, 'audit/audit.log'), 'utf8').trim().split('\n');
  return { config, clock, audit, ask, lines };
}

const facts = {
  user: { username: 'jane' },
  sourceIPs: ['192.0.2.1'],
  objectRef: { resource: 'secrets', namespace: 'shop', name: 'db' },
  responseStatus: { code: 200 },
};

t.test('a client cannot make its event large', async (t) => {
  const { ask, lines } = open(t);
  const long = 'x'.repeat(900_000);
  await ask('jane', { search: `a=${long}`, headers: { 'user-agent': long }, auditId: long });
  t.ok(lines()[0]!.length < 8_000);
  t.has(JSON.parse(lines()[0]!), facts);
});

t.test('sourceIPs has only addresses, and ends with that of the connection', async (t) => {
  const { ask, lines } = open(t);
  await ask('jane', { headers: { 'x-forwarded-for': 'boss, 192.0.2.1, fe80::1%boss, ::ffff:192.0.2.7' } });
  t.strictSame(JSON.parse(lines()[0]!).sourceIPs, ['192.0.2.1', '192.0.2.7', '192.0.2.1']);
});

t.test('requests without a credential use only their share, and the status says so', async (t) => {
  const { ask, lines, audit, clock } = open(t, { maxSizeBytes: 65_536, maxFiles: 0 });
  await ask('jane');
  for (let count = 0; count < 400; count += 1) await ask(count % 2 ? '' : 'system:anonymous', { code: 401 });
  t.has(JSON.parse(lines()[0]!), facts);
  t.match(audit.warnings(), [/without a valid credential.*192\.0\.2\.1/]);
  const before = lines().length;
  await ask('jane', { code: 403 });
  await ask('system:anonymous');
  t.equal(lines().length, before + 2, 'users, and anonymous access to an object, are still logged');
  clock.now += 86_400_000;
  await ask('', { code: 401 });
  t.equal(lines().length, before + 3, 'the share grows again');
});

t.test('syslog gets user, address, object and result of a long event as valid JSON', async (t) => {
  const server = createSocket('udp4').bind(0, '127.0.0.1');
  await once(server, 'listening');
  const { ask, config } = open(t, { syslog: { server: `udp://127.0.0.1:${server.address().port}` } });
  await ask('jane', { search: `a=${'x'.repeat(8_100)}` });
  const syslog = new AuditSyslog();
  syslog.use(config);
  const message = String((await once(server, 'message'))[0]);
  syslog.close();
  server.close();
  t.has(JSON.parse(message.slice(message.indexOf('{'))), facts);
});
