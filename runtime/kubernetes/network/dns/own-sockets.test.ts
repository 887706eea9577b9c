/** Starts the DNS server without sockets from systemd. The test runs itself again in an empty network. */
import { execFileSync } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import t from 'tap';
import { realClock as clock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { settle } from '../../../testing/fake-clock.ts';
import { openInformers } from '../../client/machinery/informers.ts';
import { openCluster } from '../../controllers/testing/open-cluster.ts';
import { whyNoContainers } from '../../node/engine/testing/engine.ts';
import { dnsListener, dnsPort } from '../node-network.ts';
import { openServiceIndex } from '../service-index.ts';
import { runDns } from './run-dns.ts';

const inside = 'inside';

if (process.argv[2] !== inside) {
  t.spawn(
    'unshare',
    ['--net', process.execPath, import.meta.filename, inside],
    { skip: whyNoContainers() },
    'in an empty network',
  );
} else {
  t.test('runDns opens its own sockets as soon as its address exists', async (t) => {
    execFileSync('ip', ['link', 'set', 'lo', 'up']);
    const { client } = await openCluster(t);
    const ending = new AbortController();
    t.teardown(() => ending.abort());
    const shared = { clock, log: createLog(() => {}), signal: ending.signal };
    const informers = openInformers({ ...shared, client, random: Math.random });
    const services = openServiceIndex(informers);
    const ports = Promise.withResolvers<readonly number[]>();
    runDns({
      ...shared,
      nodeName: 'node-1',
      ranges: [],
      serviceRanges: ['10.96.0.0/12'],
      informers,
      services,
      members: { isOnline: () => true, listen: () => {} },
      ask: async () => ({}),
      sockets: [],
      nameServers: () => [],
      onPorts: ports.resolve,
    });
    await services.synced;
    await settle();
    execFileSync('ip', ['address', 'add', dnsListener, 'dev', 'lo']);
    t.same(await ports.promise, [dnsPort, dnsPort]);
    const resolver = new Resolver();
    resolver.setServers([`${dnsListener}:${dnsPort}`]);
    t.same(await resolver.resolve4('ns.dns.cluster.local'), ['10.96.0.10']);
  });
}
