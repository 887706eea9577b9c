import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { fakeClock, settle } from '../../../testing/fake-clock.ts';
import { until } from '../../../testing/until.ts';
import { serveHealthChecks, serveProxyPages } from './health-checks.ts';

t.test('serveHealthChecks tells whether this node has ready endpoints', async (t) => {
  const host = '127.0.0.1';
  const other = createServer().listen(0, host);
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  const spec = { healthCheckNodePort: port };
  const conditions = { ready: true };
  const endpoints = [
    { addresses: ['10.42.1.7'], nodeName: 'here', conditions },
    { addresses: ['10.42.2.7'], nodeName: 'there' },
  ];
  const [clock, ending, lines] = [fakeClock(), new AbortController(), [] as string[]];
  t.teardown(() => ending.abort());
  let tell = (_key: string): void => {};
  let hasRules = true;
  serveHealthChecks({
    nodeName: 'here',
    host,
    clock,
    signal: ending.signal,
    log: createLog((line) => void lines.push(line)),
    hasRules: () => hasRules,
    services: {
      service: () => ({ spec }),
      slices: () => [{ addressType: 'IPv4', endpoints }],
      listen: (listener) => {
        tell = listener;
      },
    },
  });
  tell('default/web');
  await until('the occupied port is reported', () => /cannot listen/.test(lines.join()), 10);
  await once(other.close(), 'close');
  await clock.advance(5_000);
  await settle();
  const ask = () => fetch(`http://${host}:${port}/healthz`);
  const healthy = await ask();
  t.equal(healthy.status, 200);
  t.has(await healthy.json(), { service: { namespace: 'default', name: 'web' }, localEndpoints: 1 });
  hasRules = false;
  t.equal((await ask()).status, 503, 'the node cannot forward connections');
  hasRules = true;
  conditions.ready = false;
  t.equal((await ask()).status, 503, 'only another node has a ready endpoint');
  spec.healthCheckNodePort = 0;
  tell('default/web');
  await settle();
  await t.rejects(ask(), 'the port is closed');
});

t.test('serveProxyPages tells load balancers whether to use this node', async (t) => {
  const host = '127.0.0.1';
  const free = createServer().listen(0, host);
  await once(free, 'listening');
  const { port } = free.address() as AddressInfo;
  await once(free.close(), 'close');
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  let [hasRules, isEligible] = [true, true];
  serveProxyPages(
    {
      host,
      clock: fakeClock(),
      signal: ending.signal,
      log: createLog(() => {}),
      updatedAt: () => 0,
      hasRules: () => hasRules,
      isEligible: () => isEligible,
    },
    { health: port, status: 0 },
  );
  const ask = (page: string) => until('the port answers', () => fetch(`http://${host}:${port}/${page}`));
  const codes = async () => [(await ask('healthz')).status, (await ask('livez')).status];
  t.has(await (await ask('healthz')).json(), { lastUpdated: '1970-01-01T00:00:00Z' });
  t.equal(await (await ask('proxyMode')).text(), 'nftables');
  t.strictSame(await codes(), [200, 200]);
  isEligible = false;
  t.strictSame(await codes(), [503, 200]);
  hasRules = false;
  t.strictSame(await codes(), [503, 503]);
});
