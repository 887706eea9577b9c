/** Tests Services between simulated machines, with the rules in a real kernel. */
import { once } from 'node:events';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { dnsListener, dnsPort } from '../node-network.ts';
import { aliasesAnnotation, allPortsAnnotation } from '../service-annotations.ts';
import { object, startLab } from '../testing/lab.ts';
import { whyNoMachines } from '../testing/machines.ts';
import { podRangeElements, serviceRangeElements } from './node-elements.ts';
import { openServiceTable } from './service-table.ts';

interface TestEndpoint {
  readonly address: string;
  readonly node: number;
  readonly conditions?: object;
}

async function putEndpoints(
  client: ApiClient,
  service: string,
  endpoints: readonly TestEndpoint[],
  protocol = 'TCP',
): Promise<void> {
  const of = resources.endpointSlices;
  await client.remove({ ...of, namespace: 'default', name: service }).catch(() => {});
  const slice = object('EndpointSlice', service, {
    addressType: endpoints[0]?.address.includes(':') ? 'IPv6' : 'IPv4',
    ports: [{ name: '', port: 8080, protocol }],
    endpoints: endpoints.map(({ address, node, conditions = { ready: true } }) => ({
      addresses: [address],
      nodeName: `node-${node}`,
      conditions,
    })),
  });
  const labels = { 'kubernetes.io/service-name': service };
  await client.create(of, { ...slice, metadata: { ...slice.metadata, labels } });
}

/** @returns the service as the server stored it, with its addresses and ports */
async function createService(client: ApiClient, name: string, spec: object) {
  const ports = [{ port: 80 }];
  const created = await client.create(
    resources.services,
    object('Service', name, { spec: { ports, ...spec } }),
  );
  const { clusterIP, ports: given } = created.spec as {
    readonly clusterIP: string;
    readonly ports: readonly { readonly nodePort?: number }[];
  };
  return { address: `${clusterIP}:80`, nodePort: given[0]?.nodePort ?? 0 };
}

/** Sends several requests, and returns the distinct answers. */
async function answers(get: () => Promise<string>, count = 20): Promise<readonly string[]> {
  const all = new Set<string>();
  for (let index = 0; index < count; index += 1) all.add(await get());
  return [...all].sort();
}

t.setTimeout(120_000);

/** A UDP server that answers with its name. */
const datagramServer = `const socket = require('node:dgram').createSocket('udp4');
  socket.on('message', (_, { port, address }) => socket.send(process.argv[1], port, address));
  socket.bind(8080, () => process.send('ready'));`;
/** A UDP client that sends requests again and again from the same port. */
const datagramClient = `const socket = require('node:dgram').createSocket('udp4');
  socket.on('message', (answer) => process.send(String(answer)));
  socket.bind(5000 + process.argv.length, () => setInterval(() => socket.send('?', Number(process.argv[2] ?? 53), process.argv[1]), 50));`;

t.test('Services work between simulated machines', { skip: whyNoMachines() }, async (t) => {
  const { client, machines, outside, setLost, shareServiceRange, warnings } = await startLab(t);
  const [first, second] = machines;
  const [a = '', a6 = ''] = await first.startPod('a');
  const [b = ''] = await second.startPod('b');
  const both = [
    { address: a, node: 1 },
    { address: b, node: 2 },
  ];
  const fromNode1 = '[::ffff:10.42.1.1]';
  const fromOutside = '[::ffff:192.168.77.9]';

  await t.test('the cluster address of the ingress leads to the pod’s own node', async (t) => {
    await first.run('ip address replace 10.42.1.0 dev lo scope host');
    await first.serve('ingress', '', '10.42.1.0:8099');
    await client.create(resources.namespaces, object('Namespace', 'kube-system', {}));
    const { spec } = await client.create(resources.services, {
      ...object('Service', '', { spec: { ports: [{ port: 8099 }] } }),
      metadata: {
        namespace: 'kube-system',
        name: 'ingress',
        annotations: { 'trivet/served-by-host': 'true' },
      },
    });
    const get = (from: string) => first.get(`${spec?.clusterIP}:8099`, from);
    await until('the ingress answers', async () => /^ingress /.test(await get('a')));
    t.equal(await get('a'), `ingress ${a}`);
    t.match(await get(''), /^ingress /);
  });

  await t.test('a service spreads connections over its endpoints on all nodes', async (t) => {
    const { address } = await createService(client, 'web', {});
    const get = (): Promise<string> => first.get(address, 'a');
    await until('a service without endpoints refuses', async () => /refused/.test(await get()), 10);
    await putEndpoints(client, 'web', both);
    await until('the service answers', async () => /^[ab] /.test(await get()), 10);
    t.same(
      await answers(get),
      [`a ${fromNode1}`, `b [::ffff:${a}]`],
      'a pod that connects to itself through the service sees its node as the client',
    );
    t.same(
      await answers(() => first.get(address)),
      [`a ${fromNode1}`, `b ${fromNode1}`],
      'programs on the node reach both endpoints',
    );
    setLost('node-2');
    await until('a lost machine gets no connections', async () => (await answers(get)).length === 1, 5);
    t.same(await answers(get), [`a ${fromNode1}`]);
    setLost();
    await until('the machine gets connections again', async () => (await answers(get)).length === 2, 5);
  });

  await t.test('a node port is open on every node, for clients outside of the cluster', async (t) => {
    const { nodePort } = await createService(client, 'port', { type: 'NodePort' });
    await putEndpoints(client, 'port', both);
    const ask = (node: number) => () => outside.get(`192.168.77.${node}:${nodePort}`);
    await until('both nodes answer', async () => /^[ab] /.test(`${await ask(1)()}${await ask(2)()}`), 10);
    t.same(await answers(ask(1)), [`a ${fromOutside}`, `b ${fromNode1}`]);
    t.same(await answers(() => first.get(`192.168.77.1:${nodePort}`, 'a')), [
      `a ${fromNode1}`,
      `b [::ffff:${a}]`,
    ]);
    t.match(await outside.get('192.168.77.1:30001'), /refused/, 'other ports stay closed');
  });

  await t.test('no Service and no host port takes the ports of the API and the peers', async (t) => {
    for (const port of [6443, 7443]) await first.serve('agent', '', port);
    const ports = [6443, 7443, 8088].map((port) => ({ name: `p${port}`, port }));
    await first.serve('host', '', 8088);
    const containers = [
      { name: 'c', image: 'i', ports: [7443, 8089].map((hostPort) => ({ containerPort: 8080, hostPort })) },
    ];
    await client.create(
      resources.pods,
      object('Pod', 'greedy', { spec: { nodeName: 'node-1', containers } }),
    );
    const ref = { ...resources.pods, namespace: 'default', name: 'greedy', subresource: 'status' };
    await client.patch(ref, {
      kind: 'merge',
      body: { status: { phase: 'Running', podIP: a, podIPs: [{ ip: a }] } },
    });
    const { address } = await createService(client, 'greedy', { externalIPs: ['192.168.77.1'], ports });
    await until(
      'the other ports are taken',
      async () =>
        /^a .*refused/s.test(
          `${await outside.get('192.168.77.1:8089')}${await second.get('192.168.77.1:8088')}`,
        ),
      30,
    );
    for (const from of [outside, first, second])
      for (const port of [6443, 7443]) t.match(await from.get(`192.168.77.1:${port}`), /^agent /);
    t.match(
      await first.get(address.replace(':80', ':6443')),
      /refused/,
      'the cluster IP does not lead to the node',
    );
    await until('both have an event', async () => {
      const { items } = await client.list({ ...resources.events, namespace: 'default' });
      return items.filter(({ reason }) => reason === 'PortReserved').length === 2;
    });
  });

  await t.test('a host port leads to the pod on that node', async (t) => {
    const containers = [{ name: 'c', image: 'i', ports: [{ containerPort: 8080, hostPort: 8081 }] }];
    await client.create(resources.pods, object('Pod', 'a', { spec: { nodeName: 'node-1', containers } }));
    const ref = { ...resources.pods, namespace: 'default', name: 'a', subresource: 'status' };
    const status = { phase: 'Running', podIP: a, podIPs: [{ ip: a }] };
    await client.patch(ref, { kind: 'merge', body: { status } });
    const get = () => outside.get('192.168.77.1:8081');
    await until('the server answers', async () => /^a/.test(await get()), 10);
    t.equal(await get(), `a ${fromOutside}`);
    t.equal(await first.get('192.168.77.1:8081', 'a'), `a ${fromNode1}`, 'the pod reaches itself');
    t.match(await outside.get('192.168.77.2:8081'), /refused/, 'other nodes have no such port');
  });

  await t.test(
    'with externalTrafficPolicy Local, a node passes connections from outside only to its own endpoints',
    async (t) => {
      const spec = { type: 'NodePort', externalTrafficPolicy: 'Local' };
      const { nodePort } = await createService(client, 'local', spec);
      await putEndpoints(client, 'local', [{ address: b, node: 2 }]);
      await until(
        'the server answers',
        async () => /^b/.test(await outside.get(`192.168.77.2:${nodePort}`)),
        10,
      );
      t.equal(await outside.get(`192.168.77.2:${nodePort}`), `b ${fromOutside}`);
      t.match(
        await outside.get(`192.168.77.1:${nodePort}`),
        /timed out/,
        'a node without endpoints does not answer',
      );
      t.equal(
        await first.get(`192.168.77.1:${nodePort}`, 'a'),
        `b [::ffff:${a}]`,
        'pods reach all endpoints',
      );
    },
  );

  await t.test('an external address leads to endpoints, or refuses clients if there are none', async (t) => {
    await createService(client, 'external', { externalIPs: ['203.0.113.7'] });
    await outside.run('ip route add 203.0.113.7 via 192.168.77.1');
    await until(
      'connections are refused',
      async () => /refused/.test(await outside.get('203.0.113.7:80')),
      10,
    );
    await putEndpoints(client, 'external', [{ address: a, node: 1 }]);
    await until('the server answers', async () => /^a/.test(await outside.get('203.0.113.7:80')), 10);
    t.equal(await outside.get('203.0.113.7:80'), `a ${fromOutside}`);
  });

  await t.test('session affinity keeps a client at its endpoint while the endpoint exists', async (t) => {
    const spec = { sessionAffinity: 'ClientIP', type: 'NodePort' };
    const { address, nodePort } = await createService(client, 'sticky', spec);
    await putEndpoints(client, 'sticky', both);
    await until('the server answers', async () => /^[ab] /.test(await first.get(address)), 10);
    for (const get of [() => first.get(address), () => outside.get(`192.168.77.1:${nodePort}`)])
      t.equal((await answers(get)).length, 1);
    const chosen = await first.get(address);
    const removed = chosen.startsWith('a') ? a : b;
    await putEndpoints(
      client,
      'sticky',
      both.filter((one) => one.address !== removed),
    );
    await until('the other endpoint answers', async () => (await first.get(address)) !== chosen, 10);
    const countRules = async (): Promise<number> =>
      (await first.run('nft list ruleset')).split(removed).length;
    const before = await countRules();
    await putEndpoints(client, 'sticky', both);
    await until('the rules have both endpoints again', async () => (await countRules()) > before, 10);
    t.equal((await answers(() => first.get(address))).length, 1);
  });

  await t.test('session affinity also works over IPv6', async (t) => {
    const spec = { sessionAffinity: 'ClientIP', ipFamilies: ['IPv6'] };
    const address = (await createService(client, 'sticky6', spec)).address.replace(/.*(?=:80$)/, '[$&]');
    const pods = [await first.startPod('six1'), await first.startPod('six2')];
    await putEndpoints(
      client,
      'sticky6',
      pods.map(([, address = '']) => ({ address, node: 1 })),
    );
    await until('the server answers', async () => /^six/.test(await first.get(address, 'a')), 10);
    t.match(await answers(() => first.get(address, 'a')), { length: 1, 0: /^six/ });
  });

  await t.test('an endpoint that is terminating answers only if no endpoint is ready', async (t) => {
    const { address } = await createService(client, 'ending', {});
    const ending = { ready: false, serving: true, terminating: true };
    await putEndpoints(client, 'ending', [{ address: a, node: 1, conditions: ending }]);
    await until('the terminating endpoint answers', async () => /^a/.test(await second.get(address)), 10);
    await putEndpoints(client, 'ending', [
      { address: a, node: 1, conditions: ending },
      { address: b, node: 2 },
    ]);
    await until('the ready endpoint answers', async () => /^b/.test(await second.get(address)), 10);
    t.equal((await answers(() => second.get(address))).length, 1);
  });

  await t.test(
    'a UDP client with a fixed port gets another endpoint after its endpoint was removed',
    async (t) => {
      const spec = { ports: [{ port: 53, protocol: 'UDP' }] };
      const { address } = await createService(client, 'datagrams', spec);
      for (const [machine, pod] of [
        [first, 'a'],
        [second, 'b'],
      ] as const)
        await once(await machine.runInPod(pod, datagramServer, [pod]), 'message');
      await putEndpoints(client, 'datagrams', both.slice(0, 1), 'UDP');
      const program = await first.runInPod('a', datagramClient, [address.split(':')[0] ?? '']);
      const answered = async (name: string): Promise<boolean> => (await once(program, 'message'))[0] === name;
      await until('the first endpoint answers', () => answered('a'), 10);
      await putEndpoints(client, 'datagrams', both.slice(1), 'UDP');
      await until('the second endpoint answers', () => answered('b'), 5);
      t.ok(await answered('b'));
    },
  );

  await t.test('a Service with all ports and aliases stands for a host', async (t) => {
    const annotations = { [allPortsAnnotation]: 'true', [aliasesAnnotation]: 'My_db, db.internal' };
    const { spec } = await client.create(resources.services, {
      ...object('Service', '', { spec: { ports: [{ port: 80 }] } }),
      metadata: { namespace: 'default', name: 'host', annotations },
    });
    const get = (port: number) => first.get(`${spec?.clusterIP}:${port}`, 'a');
    await until('it refuses without endpoints', async () => /refused/.test(await get(8080)), 10);
    await putEndpoints(client, 'host', both.slice(0, 1));
    await until('a port that it does not list answers', async () => /^a /.test(await get(8080)), 10);
    t.match(await get(80), /^a /);
    t.match(await second.get(`${spec?.clusterIP}:8080`), /^a /);
    const program = await first.runInPod('a', datagramClient, [String(spec?.clusterIP), '8080']);
    const answered = async (name: string): Promise<boolean> => (await once(program, 'message'))[0] === name;
    await until('the first endpoint gets datagrams', () => answered('a'), 10);
    await putEndpoints(client, 'host', both.slice(1));
    await until('the second endpoint gets them', () => answered('b'), 5);
    const ask = (name: string) => second.run(`nslookup -type=a ${name}.svc.cluster.local 10.96.0.10 || true`);
    for (const alias of ['my_db', 'db.internal'])
      t.match(await ask(`${alias}.default`), `Address: ${spec?.clusterIP}`);
    t.match(await ask('my_db.kube-system'), /NXDOMAIN/);
  });

  await t.test('pods and nodes ask the DNS server of their own node', async (t) => {
    const ask = 'nslookup web.default.svc.cluster.local 10.96.0.10';
    const found = /Name:\s+web\.default\.svc\.cluster\.local\s+Address: 10\./;
    t.match(await first.run(`ip netns exec a ${ask}`), found);
    t.match(await second.run(ask), found);
    t.match(await first.get('10.96.0.10:80', 'a'), /refused/);
    await first.serve('dns', '', `${dnsListener}:${dnsPort}`);
    await first.serve('host', '', '0.0.0.0:53');
    t.match(await outside.get('192.168.77.1:53'), /^host /, 'port 53 is free for pods with hostNetwork');
    t.match(
      await first.get('10.96.0.10:53', 'a'),
      /^dns .*10\.42\.1\./,
      'the DNS server also answers over TCP',
    );
    t.match(await first.get('10.96.0.10:53'), /^dns /);
    await outside.run(
      `ip route add ${dnsListener} via 192.168.77.1; ip route add 10.96.0.10 via 192.168.77.1`,
    );
    for (const address of [`${dnsListener}:${dnsPort}`, '10.96.0.10:53'])
      t.match(await outside.get(address), /timed out/, 'machines outside cannot ask');
  });

  await t.test('a machine outside of the cluster can have an address of the Service range', async (t) => {
    const { address } = await createService(client, 'beside', {});
    await putEndpoints(client, 'beside', both);
    const other = '10.96.200.9';
    await outside.run(`ip address add ${other}/32 dev eth0`);
    await outside.serve('beside', '', `${other}:8080`);
    for (const machine of [first, second]) await machine.run(`ip route add ${other} via 192.168.77.9`);
    t.match(await first.get(`${other}:8080`, 'a'), /refused/, 'nodes refuse unknown addresses of the range');
    shareServiceRange();
    const isReached = async (): Promise<boolean> => /^beside/.test(await first.get(`${other}:8080`, 'a'));
    await until('the machine outside answers', isReached, 20);
    t.match(await first.get(`${other}:8080`), /^beside/);
    const routes = (): Promise<string> => first.run('ip route show dev lo');
    await until('only single addresses are routed', async () => !(await routes()).includes('/12'), 20);
    t.match(await routes(), address.split(':')[0]);
    for (const from of ['a', '']) t.match(await first.get(address, from), /^[ab] /);
  });

  await t.test('Services work over IPv6', async (t) => {
    const table = openServiceTable({
      family: 'ip6',
      nodeAddress: 'fd42:0:0:1::1',
      ingressSource: 'fd42:0:0:1::',
      dns: null,
      tunnel: 'wg0',
    });
    const service = (name: string, address: string): void =>
      table.putService(
        `default/${name}`,
        { spec: { clusterIPs: [address], ports: [{ port: 80 }], ipFamilies: ['IPv6'] } },
        name === 'empty'
          ? []
          : [
              {
                addressType: 'IPv6',
                ports: [{ port: 8080 }],
                endpoints: [{ addresses: [a6], nodeName: 'node-1' }],
              },
            ],
        { nodeName: 'node-1', zone: '', isLost: () => false },
      );
    service('web', 'fd96::9');
    service('empty', 'fd96::8');
    table.put('services', serviceRangeElements('ip6', ['fd96::/112']));
    table.put('nodes', podRangeElements('ip6', ['fd42:0:0:1::/64', 'fd42:0:0:2::/64']));
    await first.run('ip route add fd96::/112 dev lo src fd42:0:0:1::1');
    await table.write(async (input) => {
      await first.ask({ operation: 'nft', input });
    });
    t.equal(await first.get('[fd96::9]:80', 'a'), 'a [fd42:0:0:1::1]');
    t.equal(await first.get('[fd96::9]:80'), 'a [fd42:0:0:1::1]');
    t.match(await first.get('[fd96::8]:80', 'a'), /refused/);
    t.match(await first.get('[fd96::7]:80'), /refused/);
  });
  t.same(warnings, []);
});

t.test(
  'no Service takes the port of the tunnel, or an address of the cluster',
  { skip: whyNoMachines() },
  async (t) => {
    const externalIPs = ['192.168.77.1', '192.168.77.2'];
    const { client, machines } = await startLab(t, {
      addressesOf: (number) => [`192.168.77.${number}/24`],
      prepare: (api) =>
        createService(api, 'vpn', { externalIPs, ports: [{ port: 51_820, protocol: 'UDP' }] }),
    });
    const [pod = ''] = await machines[1].startPod('b');
    const { address } = await createService(client, 'web', {});
    await createService(client, 'a-thief', {
      externalIPs: [address.replace(':80', ''), pod],
      ports: [80, 8080].map((port) => ({ name: `p${port}`, port })),
    });
    await putEndpoints(client, 'web', [{ address: pod, node: 2 }]);
    t.ok(
      await until('the other node’s pod answers', async () => /^b /.test(await machines[0].get(address)), 40),
    );
    t.match(await machines[0].get(`${pod}:8080`), /^b /);
  },
);
