import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { fakeClock, settle } from '../../../testing/fake-clock.ts';
import type { LeaderContext } from '../site.ts';
import { Restores } from './run-restores.ts';

t.test('Restores reports a failure that lasts, until it is over', async (t) => {
  const [clock, stop] = [fakeClock(), new AbortController()];
  t.teardown(() => stop.abort());
  const lines: string[] = [];
  const client = { list: (): Promise<object> => Promise.reject(new Error('a webhook refuses')) };
  const informers = { of: () => ({ lister: { all: () => [] }, listen: () => {} }) };
  const term = { clock, informers, log: createLog((line) => lines.push(line)), signal: stop.signal };
  const restores = new Restores({ ...term, client } as unknown as LeaderContext);
  void restores.run();
  await settle();
  await clock.advance(30_000);
  t.strictSame(restores.warnings(), []);
  await clock.advance(60_000);
  t.match(restores.warnings(), [/cannot continue \(a webhook refuses\)/]);
  t.match(lines.join(''), /^trivet: warning: .*a webhook refuses"\n$/);
  client.list = async () => ({ items: [] });
  await clock.advance(2_000);
  t.strictSame(restores.warnings(), []);
});
