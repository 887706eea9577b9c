/**
 * Asks the DNS server over UDP and TCP, like a client. The test also runs a name server outside of the
 * cluster.
 */
import dgram from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type Answer, decode, encode, type Packet, type RecordType, streamEncode } from 'dns-packet';
import t, { type Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { until } from '../../../testing/until.ts';
import { openInformer } from '../../client/machinery/informer.ts';
import { openInformers } from '../../client/machinery/informers.ts';
import { resources } from '../../client/object-ref.ts';
import { openCluster } from '../../controllers/testing/open-cluster.ts';
import { rangesOfNode } from '../node-network.ts';
import { openServiceIndex } from '../service-index.ts';
import { object } from '../testing/lab.ts';
import { InternalPods } from './internal-pods.ts';
import { runDns } from './run-dns.ts';

/** Starts a name server that knows example.com. `asked` lists the questions that it has received. */
async function startOutsideServer(t: Test) {
  const socket = dgram.createSocket('udp4');
  const asked: string[] = [];
  socket.on('message', (message, client) => {
    const { id, questions = [] } = decode(message);
    const [question] = questions;
    asked.push(`${question?.name} ${question?.type}`);
    if (question?.name === 'silent.example.com') return;
    const answers: Answer[] =
      question?.name === 'example.com' && question.type === 'A'
        ? [
            { name: 'example.com', type: 'CNAME', ttl: 60, data: 'edge.example.com' },
            { name: 'edge.example.com', type: 'A', ttl: 60, data: '192.0.2.7' },
          ]
        : [];
    const answer = encode({ type: 'response', id: id ?? 0, flags: 0x180, questions, answers });
    socket.send(answer, client.port, client.address);
  });
  socket.bind(0, '127.0.0.1');
  await once(socket, 'listening');
  t.teardown(() => socket.close());
  return { port: socket.address().port, asked };
}

async function startServer(t: Test) {
  const { client } = await openCluster(t);
  const outside = await startOutsideServer(t);
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const log = createLog(() => {});
  const { signal } = ending;
  const informers = openInformers({ client, clock: realClock, random: Math.random, log, signal });
  let lost = '';
  const listeners: (() => void)[] = [];
  for (const number of [1, 2]) {
    const spec = { podCIDR: `10.42.${number}.0/24`, podCIDRs: [`10.42.${number}.0/24`] };
    await client.create(resources.nodes, object('Node', `node-${number}`, { spec }));
  }
  await client.create(resources.namespaces, object('Namespace', 'default', {})).catch(() => {});
  const internalPods = new InternalPods(
    (_name, resource, { labelSelector = '' }) =>
      openInformer({
        client,
        of: { ...resource, namespace: '', labelSelector },
        clock: realClock,
        random: Math.random,
        log,
        signal,
      }) as never,
    signal,
  );
  const [udpPort = 0, tcpPort = 0] = await new Promise<readonly number[]>((onPorts) => {
    runDns({
      nodeName: 'node-1',
      ranges: rangesOfNode(['10.42.1.0/24']),
      serviceRanges: ['10.96.0.0/12'],
      informers,
      services: openServiceIndex(informers),
      members: {
        isOnline: (name) => name !== lost,
        listen: (listener) => void listeners.push(listener),
      },
      ask: async () => ({}),
      sockets: [
        { protocol: 'udp', address: '127.0.0.1', port: 0 },
        { protocol: 'tcp', address: '127.0.0.1', port: 0 },
      ],
      nameServers: () => [{ address: '127.0.0.1', port: outside.port }],
      isInternal: internalPods.has,
      onPorts,
      clock: realClock,
      log,
      signal,
    });
  });
  const lose = (name: string): void => {
    lost = name;
    for (const listener of listeners) listener();
  };
  return { client, outside, udpPort, tcpPort, lose, internalPods };
}

async function askUdp(port: number, question: Buffer): Promise<Buffer> {
  const socket = dgram.createSocket('udp4');
  try {
    socket.send(question, port, '127.0.0.1');
    const [answer] = (await once(socket, 'message', { signal: AbortSignal.timeout(10_000) })) as [Buffer];
    return answer;
  } finally {
    socket.close();
  }
}

/** Returns the records as text, or the code if there are none. */
function describe({ answers = [], ...rest }: Packet): string {
  const { rcode } = rest as unknown as { readonly rcode: string };
  const lines = answers.map((record) => {
    const { name, type } = record;
    const data = 'data' in record ? record.data : '';
    return `${name} ${type} ${typeof data === 'string' ? data : Array.isArray(data) ? data.join('') : JSON.stringify(data)}`;
  });
  return lines.length === 0 ? rcode : lines.sort().join('\n');
}

t.test('runDns answers questions about the cluster, and forwards others', async (t) => {
  const { client, outside, udpPort, tcpPort, lose } = await startServer(t);
  const packet = (name: string, type: RecordType): Packet => ({
    type: 'query',
    id: 7,
    flags: 0x100,
    questions: [{ type, name }],
  });
  const isKnown = async (name: string): Promise<boolean> =>
    describe(decode(await askUdp(udpPort, encode(packet(name, 'A'))))) !== 'NXDOMAIN';
  const dig = async (name: string, type: RecordType = 'A'): Promise<string> => {
    const question = packet(name, type);
    const answer = describe(decode(await askUdp(udpPort, encode(question))));
    const connection = connect(tcpPort, '127.0.0.1');
    connection.end(streamEncode(question));
    const overTcp = (await buffer(connection)).subarray(2);
    t.equal(describe(decode(overTcp)), answer, `${name} ${type}: the same over TCP`);
    return answer;
  };
  const createService = async (name: string, spec: object): Promise<string> => {
    const created = await client.create(resources.services, object('Service', name, { spec }));
    return (created.spec as { readonly clusterIP?: string }).clusterIP ?? '';
  };
  const ports = [
    { name: 'http', port: 80 },
    { name: 'dns', port: 53, protocol: 'UDP' },
  ];
  const address = await createService('web', { ports });
  await createService('db', { clusterIP: 'None', ports: [{ name: 'sql', port: 5432 }] });
  await createService('empty', { clusterIP: 'None', ports: [{ name: 'sql', port: 5432 }] });
  await createService('out', { type: 'ExternalName', externalName: 'example.com' });
  await createService('alias', { type: 'ExternalName', externalName: 'web.default.svc.cluster.local' });
  await createService('circle', { type: 'ExternalName', externalName: 'circle.default.svc.cluster.local' });
  const slice = object('EndpointSlice', 'db', {
    addressType: 'IPv4',
    ports: [{ name: 'sql', port: 5432, protocol: 'TCP' }],
    endpoints: [
      { addresses: ['10.42.1.7'], nodeName: 'node-1', hostname: 'db-0', conditions: { ready: true } },
      { addresses: ['10.42.2.8'], nodeName: 'node-2', conditions: { ready: true } },
      { addresses: ['10.42.2.9'], nodeName: 'node-2', conditions: { ready: false } },
    ],
  });
  const labels = { 'kubernetes.io/service-name': 'db' };
  await client.create(resources.endpointSlices, { ...slice, metadata: { ...slice.metadata, labels } });
  const domain = 'default.svc.cluster.local';
  await until('the endpoints are known', () => isKnown(`db.${domain}`), 10);
  await until('the last service is known', () => isKnown(`circle.${domain}`), 10);

  const reversed = address.split('.').reverse().join('.');
  const cases: readonly (readonly [string, RecordType, string])[] = [
    [`web.${domain}`, 'A', `web.${domain} A ${address}`],
    [`WEB.${domain}`, 'A', `WEB.${domain} A ${address}`],
    [`web.${domain}`, 'AAAA', 'NOERROR'],
    [`missing.${domain}`, 'A', 'NXDOMAIN'],
    [domain, 'A', 'NOERROR'],
    ['missing.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['cluster.local', 'A', 'NOERROR'],
    ['other.cluster.local', 'A', 'NXDOMAIN'],
    ['dns-version.cluster.local', 'TXT', 'dns-version.cluster.local TXT 1.1.0'],
    [
      `_http._tcp.web.${domain}`,
      'SRV',
      `_http._tcp.web.${domain} SRV {"priority":0,"weight":100,"port":80,"target":"web.${domain}"}`,
    ],
    [`_http._udp.web.${domain}`, 'SRV', 'NXDOMAIN'],
    [`_udp.web.${domain}`, 'SRV', 'NOERROR'],
    [`db.${domain}`, 'A', `db.${domain} A 10.42.1.7\ndb.${domain} A 10.42.2.8`],
    [`empty.${domain}`, 'A', 'NXDOMAIN'],
    [`db-0.db.${domain}`, 'A', `db-0.db.${domain} A 10.42.1.7`],
    [`10-42-2-8.db.${domain}`, 'A', `10-42-2-8.db.${domain} A 10.42.2.8`],
    [
      `_sql._tcp.db.${domain}`,
      'SRV',
      ['10-42-2-8', 'db-0']
        .map(
          (host) =>
            `_sql._tcp.db.${domain} SRV {"priority":0,"weight":100,"port":5432,"target":"${host}.db.${domain}"}`,
        )
        .join('\n'),
    ],
    ['10-42-2-8.default.pod.cluster.local', 'A', '10-42-2-8.default.pod.cluster.local A 10.42.2.8'],
    [`${reversed}.in-addr.arpa`, 'PTR', `${reversed}.in-addr.arpa PTR web.${domain}`],
    ['7.1.42.10.in-addr.arpa', 'PTR', `7.1.42.10.in-addr.arpa PTR db-0.db.${domain}`],
    ['99.1.42.10.in-addr.arpa', 'PTR', 'NXDOMAIN'],
    [
      `out.${domain}`,
      'A',
      `edge.example.com A 192.0.2.7\nexample.com CNAME edge.example.com\nout.${domain} CNAME example.com`,
    ],
    [`alias.${domain}`, 'A', `alias.${domain} CNAME web.${domain}\nweb.${domain} A ${address}`],
    ['example.com', 'A', 'edge.example.com A 192.0.2.7\nexample.com CNAME edge.example.com'],
    ['7.2.0.192.in-addr.arpa', 'PTR', 'NOERROR'],
  ];
  for (const [name, type, wanted] of cases) t.equal(await dig(name, type), wanted, `${name} ${type}`);

  t.ok(outside.asked.every((question) => !question.includes('cluster.local')));
  const count = outside.asked.length;
  await dig('example.com');
  t.equal(outside.asked.length, count, 'answers are remembered');

  lose('node-2');
  t.equal(await dig(`db.${domain}`), `db.${domain} A 10.42.1.7`, 'a lost machine is left out at once');
  lose('');

  const silent = encode({ type: 'query', id: 9, questions: [{ type: 'A', name: 'silent.example.com' }] });
  t.match(decode(await askUdp(udpPort, silent)), { id: 9, rcode: 'SERVFAIL' });
  const damaged = Buffer.from('000900000001000000000000ff', 'hex');
  t.match(decode(await askUdp(udpPort, damaged)), { id: 9, rcode: 'FORMERR' });
});

t.test('runDns asks nobody else for a pod with the label trivet/internal-dns', async (t) => {
  const { client, outside, udpPort, tcpPort, internalPods } = await startServer(t);
  const dig = async (name: string): Promise<string> => {
    const question: Packet = { type: 'query', id: 7, flags: 0x100, questions: [{ type: 'A', name }] };
    const overTcp = (await buffer(connect(tcpPort, '127.0.0.1').end(streamEncode(question)))).subarray(2);
    const answers = [await askUdp(udpPort, encode(question)), overTcp].map((one) => describe(decode(one)));
    return [...new Set(answers)].join(' | ');
  };
  const spec = { type: 'ExternalName', externalName: 'example.com' };
  await client.create(resources.services, object('Service', 'alias', { spec }));
  const metadata = { name: 'db', namespace: 'default', labels: { 'trivet/internal-dns': 'true' } };
  const pod = await client.create(resources.pods, {
    ...object('Pod', 'db', { spec: { nodeName: 'node-2', containers: [{ name: 'a', image: 'a' }] } }),
    metadata,
  });
  await client.update(resources.pods, { ...pod, status: { podIPs: [{ ip: '127.0.0.1' }] } }, 'status');
  await until('the pod of another node is known', () => internalPods.has('127.0.0.1'));
  for (const name of ['secret.example.com', 'secret.local']) t.equal(await dig(name), 'NXDOMAIN');
  t.equal(await dig('alias.default.svc.cluster.local'), 'alias.default.svc.cluster.local CNAME example.com');
  t.equal(await dig('ns.dns.cluster.local'), 'ns.dns.cluster.local A 10.96.0.10');
  t.strictSame(outside.asked, []);

  internalPods.admit({ id: 'a', addresses: ['127.0.0.1'], pod: {} });
  t.match(await dig('example.com'), /192\.0\.2\.7/, 'the next pod at the address is free');
  await client.update(resources.pods, { ...pod, metadata, status: {} }, 'status');
  internalPods.admit({ id: 'b', addresses: ['127.0.0.1'], pod: { metadata } });
  t.equal(await dig('example.com'), 'NXDOMAIN', 'a new pod needs no status, and gets no cached answer');
});
