import type { Answer } from 'dns-packet';
import t, { type Test } from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { until } from '../../testing/until.ts';
import type { HintSource } from './hints.ts';
import { addressesInHosts, orderServices, systemLookup } from './name-lookup.ts';
import { startNames } from './names.ts';
import { DnsServer } from './testing/dns-server.ts';

const a = (name: string, data: string): Answer => ({ name, type: 'A', ttl: 60, data });
const aaaa = (name: string, data: string): Answer => ({ name, type: 'AAAA', ttl: 60, data });
const srv = (target: string, port: number, priority = 0, weight = 0): Answer => ({
  name: '_trivet._tcp.edge.test',
  type: 'SRV',
  ttl: 60,
  data: { target, port, priority, weight },
});

interface Started {
  readonly source: HintSource;
  readonly found: string[];
  readonly logged: string[];
}

function start(t: Test, server: string, hosts: readonly string[], domain?: string): Started {
  const [found, logged]: [string[], string[]] = [[], []];
  const options = {
    hosts: hosts.map((host) => ({ host, port: 7443 })),
    domain,
    lookup: systemLookup([server]),
    log: createLog((line) => logged.push(line)),
  };
  const source = startNames(options, (hint) => found.push(`${hint.origin} ${formatEndpoint(hint.endpoint)}`));
  t.teardown(() => source.close());
  return { source, found, logged };
}

async function listen(t: Test, ...records: Answer[]): Promise<DnsServer> {
  const server = await DnsServer.listen('127.0.0.1', 0);
  server.records = records;
  t.teardown(() => server.close());
  return server;
}

t.test('startNames finds all IPv4 and IPv6 addresses of a name', async (t) => {
  const name = 'nodes.test';
  const server = await listen(t, a(name, '192.0.2.1'), a(name, '192.0.2.2'), aaaa(name, '2001:db8::1'));
  const { found, source } = start(t, server.place, [name]);
  await until('all addresses of the name are found', () => found.length === 3);
  t.same(found, ['lookedUp 192.0.2.1:7443', 'lookedUp 192.0.2.2:7443', 'lookedUp [2001:db8::1]:7443']);
  t.same(source.problems(), []);
});

t.test('startNames finds the hosts in the SRV entries of a domain, each with its port', async (t) => {
  const server = await listen(
    t,
    srv('b.test', 7444, 1),
    srv('a.test', 7443),
    a('a.test', '192.0.2.1'),
    a('b.test', '192.0.2.2'),
  );
  const { found } = start(t, server.place, [], 'edge.test');
  await until('both hosts are found', () => found.length === 2);
  t.same(found.toSorted(), ['lookedUp 192.0.2.1:7443', 'lookedUp 192.0.2.2:7444']);
});

t.test('startNames looks names up again at once when setEager(true) is called', async (t) => {
  const server = await listen(t, a('nodes.test', '192.0.2.1'));
  const { found, source } = start(t, server.place, ['nodes.test']);
  await until('the first address is found', () => found.length === 1);
  server.records = [a('nodes.test', '192.0.2.9')];
  source.setEager(false);
  source.setEager(true);
  await until('the new address is found at once', () => found.includes('lookedUp 192.0.2.9:7443'));
});

t.test('startNames logs a failing name once, reports it as a problem, and recovers', async (t) => {
  const server = await listen(t);
  const { found, source, logged } = start(t, server.place, ['nodes.test'], 'edge.test');
  const problems = [
    '_trivet._tcp.edge.test cannot be looked up: no such name.',
    'nodes.test cannot be looked up: no such name.',
  ];
  await until('both lookups have failed', () => source.problems().length === 2);
  t.same(source.problems().toSorted(), problems);
  const asked = server.asked.length;
  source.setEager(false);
  source.setEager(true);
  await until('the name server was asked again', () => server.asked.length >= asked + 3);
  t.equal(
    logged.filter((line) => /nodes\.test.*no such name/.test(line)).length,
    1,
    'the failure is logged once',
  );
  server.records = [a('nodes.test', '192.0.2.1'), srv('nodes.test', 7443)];
  await until('the name is found after all', () => found.length > 0 && source.problems().length === 0);
  t.ok(logged.some((line) => /can be looked up again name=nodes\.test/.test(line)));
});

t.test('systemLookup gives the reason of a failure', async (t) => {
  const server = await listen(t, srv('a.test', 1));
  const lookup = systemLookup([server.place]);
  t.same(await lookup.addresses('_trivet._tcp.edge.test'), {
    kind: 'failed',
    reason: 'the name has no such entry',
  });
  server.mode = 'fails';
  t.same(await lookup.addresses('a.test'), { kind: 'failed', reason: 'the name server failed' });
  server.mode = 'silent';
  t.same(await lookup.services('a.test'), { kind: 'failed', reason: 'no name server answered in time' });
  t.same(await systemLookup(['127.0.0.1:1']).addresses('a.test'), {
    kind: 'failed',
    reason: 'no name server can be reached',
  });
  t.match(await lookup.addresses('not a name..'), { kind: 'failed' });
});

t.test('cancel ends a lookup whose name server is silent', async (t) => {
  const server = await listen(t);
  server.mode = 'silent';
  const lookup = systemLookup([server.place]);
  const answer = lookup.addresses('a.test');
  setTimeout(() => lookup.cancel(), 100);
  t.same(await answer, { kind: 'failed', reason: 'the lookup was ended' });
});

t.test('orderServices sorts by priority and weight, ignores ".", and returns at most 32', async (t) => {
  const at = (name: string, priority: number, weight: number) => ({ name, port: 1, priority, weight });
  const ordered = orderServices([at('c', 2, 9), at('b', 1, 1), at('a', 1, 5)]);
  t.has(ordered, { kind: 'found', values: [{ host: 'a' }, { host: 'b' }, { host: 'c' }] });
  t.match(orderServices([at('.', 0, 0)]), { kind: 'failed', reason: /does not have the service/ });
  const many = Array.from({ length: 500 }, (_, i) => at(`n${i}`, 0, 0));
  const first = orderServices(many);
  t.equal(first.kind === 'found' && first.values.length, 32);
});

t.test('addressesInHosts reads a hosts file', async (t) => {
  const text =
    '127.0.0.1 localhost\n\n# 192.0.2.7 node\n192.0.2.1\tNODE.test node # me\n2001:db8::1 node\nnonsense node\n';
  t.same(addressesInHosts(text, 'node'), ['192.0.2.1', '2001:db8::1']);
  t.same(addressesInHosts(text, 'node.TEST.'), ['192.0.2.1']);
  t.same(addressesInHosts(text, 'other'), []);
});
