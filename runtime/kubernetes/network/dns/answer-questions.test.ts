import { decode, encode, type Packet, type RecordType } from 'dns-packet';
import t from 'tap';
import type { ServiceSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { answerFrom } from './answer-questions.ts';
import type { ClusterNames } from './cluster-names.ts';
import type { Upstream } from './upstream.ts';

const domain = 'default.svc.cluster.local';
const ports = [
  { name: 'sql', port: 5432 },
  { name: 'peers', port: 7000 },
];
const specs: Readonly<Record<string, ServiceSpec>> = {
  'default/db': { clusterIP: 'None', ports },
  'default/web': { clusterIP: '10.96.0.9', ports: [{ port: 80 }] },
  'default/out': { type: 'ExternalName', externalName: 'example.com' },
};
const endpoints = [0, 1].map((number) => ({ addresses: [`10.42.1.${number}`], hostname: `db-${number}` }));
const cluster: ClusterNames = {
  serverAddresses: ['10.96.0.10'],
  service: (key) => (specs[key] === undefined ? null : { spec: specs[key] }),
  slices: () => [{ addressType: 'IPv4', ports, endpoints }],
  hasNamespace: () => true,
  servicesAt: () => [],
  isLost: () => false,
  ranges: () => [],
  siteNames: new Map(['shop.local', 'db.corp.local', `web.${domain}`].map((name) => [name, ['10.96.0.80']])),
};

async function send(message: Buffer, ask: Upstream['ask'] = async () => null): Promise<Packet> {
  return decode((await answerFrom(cluster, { ask })(message, false)) as Buffer);
}

function dig(name: string, type: RecordType, ask?: Upstream['ask']): Promise<Packet> {
  return send(encode({ questions: [{ name, type }] }), ask);
}

t.test("SRV for a Service's own name lists each endpoint and port, with the addresses", async (t) => {
  const { answers = [], additionals } = await dig(`db.${domain}`, 'SRV');
  t.same(
    answers.map((one) => one.type === 'SRV' && `${one.data.target} ${one.data.port}`).sort(),
    endpoints.flatMap(({ hostname }) => ports.map(({ port }) => `${hostname}.db.${domain} ${port}`)),
  );
  t.has(additionals, [{ name: `db-0.db.${domain}`, data: '10.42.1.0' }, { data: '10.42.1.1' }]);
  t.has(await dig(`web.${domain}`, 'SRV'), { answers: [{ data: { port: 80, target: `web.${domain}` } }] });
});

t.test('each address of a headless Service comes first in some answers', async (t) => {
  const all = await Promise.all(Array.from({ length: 64 }, () => dig(`db.${domain}`, 'A')));
  t.equal(new Set(all.map(({ answers }) => JSON.stringify(answers?.[0]))).size, 2);
});

t.test('an ExternalName gets the code and the records of its target', async (t) => {
  const name = `out.${domain}`;
  const answering = (packet: Packet) => async () => encode({ type: 'response', ...packet });
  t.has(await dig(name, 'A'), { rcode: 'SERVFAIL' }, 'no server answers');
  t.has(await dig(name, 'A', answering({ flags: 2 })), { rcode: 'SERVFAIL' });
  t.has(await dig(name, 'A', answering({ flags: 3 })), { rcode: 'NXDOMAIN', answers: [{ type: 'CNAME' }] });
  t.has(await dig(name, 'CNAME'), { rcode: 'NOERROR', answers: [{ data: 'example.com' }] });
  const mail = { name: 'example.com', type: 'MX', ttl: 9, data: { exchange: 'mail.example.com' } } as const;
  const found = await dig(name, 'MX', (question, mayUseTcp) => {
    t.has(decode(question).questions, [{ name: 'example.com', type: 'MX' }]);
    t.ok(mayUseTcp, 'a truncated answer is repeated over TCP');
    return answering({ answers: [mail] })();
  });
  t.has(found.answers, [{ type: 'CNAME' }, mail]);
});

t.test('the zone has SOA and NS records', async (t) => {
  t.has((await dig('cluster.local', 'SOA')).answers, [{ data: { mname: 'ns.dns.cluster.local' } }]);
  t.has((await dig('cluster.local', 'NS')).answers, [{ data: 'ns.dns.cluster.local' }]);
  t.has((await dig('ns.dns.cluster.local', 'A')).answers, [{ data: '10.96.0.10' }]);
});

t.test('other classes and unknown versions of EDNS are refused', async (t) => {
  const question = { name: `web.${domain}`, type: 'A' } as const;
  t.has(await send(encode({ questions: [{ ...question, class: 'CH' }] })), { rcode: 'REFUSED' });
  const additionals = [{ type: 'OPT', name: '.', ednsVersion: 1 }];
  const answer = await send(encode({ questions: [question], additionals } as Packet));
  t.same(answer.answers, []);
  t.has(answer.additionals, [{ extendedRcode: 1, ednsVersion: 0 }]);
});

t.test('the site’s .local names resolve, but displace no Service and no name of the company', async (t) => {
  const own = { rcode: 'NOERROR', answers: [{ data: '10.96.0.80' }] };
  t.has(await dig('Shop.local', 'A'), own);
  t.has(await dig('shop.local', 'AAAA'), { rcode: 'NOERROR' });
  t.has(await dig('db.corp.local', 'A', async () => encode({ type: 'response', flags: 3 })), own);
  const answers = [{ name: 'db.corp.local', type: 'A', data: '192.0.2.7' } as const];
  t.has(await dig('db.corp.local', 'A', async () => encode({ type: 'response', answers })), { answers });
  t.has(await dig(`web.${domain}`, 'A'), { answers: [{ data: '10.96.0.9' }] });
});
