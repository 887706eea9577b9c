import t from 'tap';
import { configSchema } from '../../../runtime/config/schema.ts';
import { proxyEnvironment } from './agent-environment.ts';
import { addresses, agentSettings, type ClusterPlan } from './cluster-plan.ts';
import { skippedFields } from './prepare-cluster.ts';
import { formatListener, parsePublishedPort, validateTargets } from './published-ports.ts';

t.test('a local node keeps the settings of a recipe, but nothing that leads to the real site', async (t) => {
  const cluster = {
    name: 'site',
    secret: 'the secret of the site',
    evictAfterSeconds: 5,
    enrolment: { approval: true },
  };
  const agent = {
    discovery: { addresses: ['192.0.2.1'] },
    datastore: { etcd: { endpoints: ['192.0.2.2'] }, keepEntries: 7 },
  };
  const plan = { name: 'mine', nodes: 2, secret: 'a new secret of its own', settings: { cluster, ...agent } };
  const { operators: _, ...settings } = agentSettings(plan as unknown as ClusterPlan, 1);
  t.same(settings, {
    cluster: { name: 'mine', secret: plan.secret, expect: 2, evictAfterSeconds: 5 },
    node: { name: 'node-2' },
    discovery: { mdns: false, addresses: ['192.168.77.11'] },
    datastore: { keepEntries: 7 },
  });
  t.ok(configSchema.safeParse(settings).success);
  t.same(skippedFields({ name: 'site', cluster, agent, packages: [], future: 1 }, false), [
    'agent.datastore.etcd',
    'agent.discovery',
    'cluster.enrolment',
    'future',
  ]);
});

t.test('parsePublishedPort listens on loopback unless an address is given', async (t) => {
  for (const [text, listener] of [
    ['80', '127.0.0.1:80'],
    ['8080:80/TCP', '127.0.0.1:8080'],
    ['localhost:0:80', '127.0.0.1:0'],
    ['0.0.0.0:81:80/udp', '0.0.0.0:81/udp'],
    ['[::1]:81:80', '[::1]:81'],
  ] as const) {
    const port = parsePublishedPort(text);
    t.same([formatListener(port), port.nodePort], [listener, 80], text);
  }
  for (const text of ['', '0', 'web', '70000:80', '80:70000', '1:2:3', '80/sctp', '80-90', '80@shop'])
    t.throws(() => parsePublishedPort(text), { exitCode: 2, message: /such as 8080:30080/ }, text);
});

t.test('a published port can lead only to an address in the network of the cluster', async (t) => {
  const port = parsePublishedPort('53/udp@192.168.77.201');
  t.has(port, { protocol: 'udp', nodePort: 53, target: '192.168.77.201' });
  t.doesNotThrow(() => validateTargets([port], addresses));
  t.throws(() => validateTargets([parsePublishedPort('80@192.0.2.200')], addresses), {
    exitCode: 2,
    message: /such as 192.168.77.200/,
  });
});

t.test('proxyEnvironment keeps the traffic of the cluster away from the proxy', async (t) => {
  t.same(proxyEnvironment({ NO_PROXY: 'a' }), {});
  t.match(proxyEnvironment({ https_proxy: 'http://proxy:3128', no_proxy: '.example.net' }), {
    HTTPS_PROXY: 'http://proxy:3128',
    NO_PROXY: /^\.example\.net,.*192\.168\.0\.0\/16/,
  });
});
