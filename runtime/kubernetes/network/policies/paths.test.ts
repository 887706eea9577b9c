/** Tests policies together with Services, DNS and the tunnel, between simulated machines. */
import { once } from 'node:events';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import type { NetworkPolicySpec } from '../../api/schemas/generated/types/api-networking-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { object, startLab } from '../testing/lab.ts';
import { type Machine, whyNoMachines } from '../testing/machines.ts';
import { linkOf, systemPeers } from './peers.ts';
import { planPolicies } from './plan-policies.ts';
import { PolicyTable } from './run-policies.ts';
import { startProber } from './testing/prober.ts';

t.setTimeout(300_000);

const only = (matchLabels: Record<string, string>) => ({
  namespaceSelector: {},
  podSelector: { matchLabels },
});
const connectFrom = `require('node:net').connect({ host: '10.42.1.2', port: 8080, localAddress: process.argv[1] }, () => process.exit(0));
  setTimeout(() => process.exit(1), 3000);`;
/** Asks once for each message, always from the same port. */
const steadyClient = `const socket = require('node:dgram').createSocket('udp4');
  let timer;
  socket.on('message', () => { clearTimeout(timer); process.send(true); });
  process.on('message', () => { socket.send('?', 80, '10.42.1.2'); timer = setTimeout(() => process.send(false), 3000); });`;

t.test('policies hold on every path to and from a pod', { skip: whyNoMachines() }, async (t) => {
  const { client, machines, outside } = await startLab(t, { dnsAnswers: async () => true });
  const [first, second] = machines;
  const start = async (machine: Machine, app: string) => {
    const addresses = await machine.startPod(app);
    return { namespace: 'default', labels: { app }, addresses, ports: [], links: [linkOf(app)] };
  };
  const local = [await start(first, 'db'), await start(first, 'near')];
  const others = [await start(second, 'far'), ...systemPeers('10.96.0.10', ['10.42.1.0/24', '10.42.2.0/24'])];
  await Promise.all([first.serve('node'), outside.serve('outside')]);
  for (const [index, machine] of machines.entries())
    await machine.run(`ip address add 10.42.${index + 1}.0 dev lo scope host`);
  const spec = { type: 'NodePort', clusterIP: '10.96.0.80', ports: [{ port: 80, nodePort: 30_080 }] };
  await client.create(resources.services, object('Service', 'db', { spec }));
  const slice = object('EndpointSlice', 'db', {
    metadata: { name: 'db', namespace: 'default', labels: { 'kubernetes.io/service-name': 'db' } },
    addressType: 'IPv4',
    ports: [{ name: '', port: 8080 }],
    endpoints: [{ addresses: ['10.42.1.2'], nodeName: 'node-1' }],
  });
  await client.create(resources.endpointSlices, slice);

  const table = new PolicyTable(first.writeRules);
  const apply = (rules: Pick<NetworkPolicySpec, 'ingress' | 'egress'>) => {
    const spec = {
      podSelector: { matchLabels: { app: 'db' } },
      policyTypes: ['Ingress', 'Egress'],
      ...rules,
    };
    const plan = planPolicies({
      policies: [{ metadata: { namespace: 'default' }, spec }],
      local,
      others,
      namespaces: new Map(Object.entries({ default: {}, 'kube-system': {} })),
      dnsAddress: '10.96.0.10',
      ingressSources: [{ family: 'ip', text: '10.42.1.0' }],
    });
    return table.write(plan);
  };
  const get =
    (machine: Machine, address: string, pod = '') =>
    async () =>
      !(await machine.get(address, pod)).includes('wget');
  const ingress = (machine: Machine, source: string) => async () =>
    (await once(machine.spawnInNetwork(process.execPath, ['-e', connectFrom, source]), 'exit'))[0] === 0;
  const lookUp = 'ip netns exec db timeout 3 nslookup -type=a ns.dns.cluster.local 10.96.0.10 || true';
  const paths = {
    probe: get(first, '10.42.1.2:8080'),
    hairpin: get(first, '10.96.0.80', 'db'),
    near: get(first, '10.96.0.80', 'near'),
    nearByNodePort: get(first, '192.168.77.1:30080', 'near'),
    far: get(second, '10.96.0.80', 'far'),
    otherNode: get(second, '10.42.1.2:8080'),
    visitor: get(outside, '192.168.77.1:30080'),
    forwardedVisitor: get(outside, '192.168.77.2:30080'),
    nearIngress: ingress(first, '10.42.1.0'),
    farIngress: ingress(second, '10.42.2.0'),
    toDns: async () => (await first.run(lookUp)).includes('Name:'),
    toNode: get(first, '192.168.77.1:8080', 'db'),
    toOutside: get(first, '192.168.77.9:8080', 'db'),
    toFar: get(first, '10.42.2.2:8080', 'db'),
  };
  const openPaths = async () =>
    (await Promise.all(Object.entries(paths).map(async ([name, isOpen]) => ((await isOpen()) ? name : []))))
      .flat()
      .join(' ');
  for (const [name, isOpen] of Object.entries(paths)) await until(`${name} is open without a policy`, isOpen);
  await startProber(first, 'db');
  const steady = await first.runInPod('near', steadyClient);
  const isSteadyOpen = async () => steady.send('ask') && (await once(steady, 'message'))[0];
  await until('a connection is open', isSteadyOpen);

  await apply({});
  t.ok(await isSteadyOpen(), 'an open connection continues');
  await first.ask({ operation: 'forgetAddress', address: '10.42.1.2' });
  t.strictSame(await Promise.all([isSteadyOpen(), openPaths()]), [false, 'probe hairpin']);

  await apply({
    ingress: [{ from: [only({ 'app.kubernetes.io/name': 'trivet-ingress' }), only({ app: 'far' })] }],
    egress: [{ to: [only({ 'k8s-app': 'kube-dns' })], ports: [{ protocol: 'UDP', port: 'dns' }] }],
  });
  t.equal(await openPaths(), 'probe hairpin far nearIngress farIngress toDns');

  await first.run('nft delete table inet trivet-policies');
  table.forget();
  const site = { ipBlock: { cidr: '192.168.77.0/24' } };
  await apply({ ingress: [{ from: [site, only({ app: 'near' })] }], egress: [{ to: [site] }] });
  t.equal(await openPaths(), 'probe hairpin near nearByNodePort visitor toNode toOutside');
});
