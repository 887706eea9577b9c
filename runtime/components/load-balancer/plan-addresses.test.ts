import t from 'tap';
import { poolOf, validatePool } from '../../config/addons/address-pool.ts';
import type { Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { AddressOwners } from '../../kubernetes/network/services/address-owners.ts';
import { place } from './floating/site-links.ts';
import { canHandOver, canServe } from './follow-services.ts';
import { addressesOf, chooseOwn, className, withStatus } from './own-services.ts';
import { type ObservedServices, planAddresses, rivalsOf } from './plan-addresses.ts';
import { explainDifference } from './sharing.ts';

type Own = Typed<Service>;
const [low, high, node] = ['192.0.2.9', '192.0.2.10', '192.0.2.1'];
const service = (name: string, spec = {}, annotations = {}, namespace = 'shop') =>
  ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace, name, annotations },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec },
  }) as Own;
const at = (address: string, one: Own) => withStatus(one, { addresses: [address], reason: 'Floating' }, '')!;

function plan(services: readonly Own[], more: Partial<ObservedServices> = {}) {
  const planned = planAddresses({
    services,
    pool: [low, high],
    userOf: () => undefined,
    check: () => ({ kind: 'free' }),
    nodeAddresses: () => [node],
    hostPorts: new Map([['6443/TCP', 'the machines']]),
    ...more,
  });
  return services.map((one) => planned.get(one)?.addresses.join(' ') || planned.get(one)?.reason);
}

t.test('the setting takes three forms, and names what is wrong', async (t) => {
  t.strictSame(poolOf(['192.0.2.10/31', '192.0.2.8-192.0.2.9', node]), [
    node,
    '192.0.2.8',
    low,
    high,
    '192.0.2.11',
  ]);
  for (const entry of [`${high}-${low}`, '192.0.2.1-9', 'fd00::1', '192.0.2.0/33', ''])
    t.match(validatePool([entry]), /must be IPv4/);
  t.match(validatePool([low, '192.0.2.8/30']), /must not overlap/);
  t.match(validatePool(['192.0.2.200/24']), /first address/);
  t.match(validatePool(['127.0.0.2']), /reserved/);
  t.match(validatePool(['10.0.0.0/8']), /at most 1024/);
});

t.test('Services keep their addresses, and requests come before the rest', async (t) => {
  const [a, b, asking] = [service('a'), service('b'), service('c', { loadBalancerIP: low })];
  t.strictSame(plan([a, b, asking]), [high, 'RangeExhausted', low]);
  t.strictSame(plan([a, at(low, b), asking]), [high, low, 'AddressUnavailable']);
  t.strictSame(plan([at(low, a), at(low, b)]), [low, high]);
  t.strictSame(plan([at(low, a), asking], { pool: [high] }), [high, 'AddressUnavailable']);
  t.strictSame(plan([at(high, asking)]), [low]);
});

t.test('addresses that others use, or that are outside of the network, are skipped', async (t) => {
  const both = [service('a'), service('b')];
  const lowIs = (kind: 'checking' | 'unusable' | 'elsewhere') =>
    plan(both, { check: (address) => (address === low ? { kind, problem: 'No.' } : { kind: 'free' }) });
  t.strictSame(lowIs('unusable'), [high, 'RangeExhausted']);
  t.strictSame(lowIs('checking'), [undefined, high]);
  t.strictSame(lowIs('elsewhere'), [high, low]);
  t.strictSame(plan(both, { userOf: (one) => (one === low ? 'a node' : undefined) }), [
    high,
    'RangeExhausted',
  ]);
  const links = [{ name: 'eth0', cidr: `${node}/24`, ignoresArp: false }];
  t.strictSame(
    [low, node, '192.0.2.255', '198.51.100.1'].map((address) => place(address, links).kind),
    ['link', 'unusable', 'unusable', 'elsewhere'],
  );
});

t.test('sharing needs one key, different ports, and the same pods for the policy Local', async (t) => {
  const key = { 'trivet/shared-address': 'dns' };
  const beside = (spec: object, annotations: object = key) =>
    plan([at(high, service('a', {}, key)), service('b', spec, annotations)])[1] === high;
  const udp = { ports: [{ port: 80, protocol: 'UDP' }] };
  const local = { ...udp, externalTrafficPolicy: 'Local' };
  t.strictSame(
    [beside(udp), beside(local), beside(udp, { 'metallb.io/allow-shared-ip': 'dns' })],
    [true, true, true],
  );
  t.strictSame(
    [beside({}), beside(udp, {}), beside({ ...local, selector: { a: 'b' } })],
    [false, false, false],
  );
});

t.test('without a range, each port of the nodes has one user', async (t) => {
  const all = [service('a'), service('b'), service('c', { ports: [{ port: 6443 }] })];
  t.strictSame(plan(all, { pool: [] }), [node, 'PortInUse', 'PortInUse']);
});

t.test('Services of two namespaces share an address only if each names the other', async (t) => {
  const sharer = (namespace: string, port: number, others?: string) =>
    service(
      'web',
      { ports: [{ port }] },
      { 'trivet/shared-address': 'compose', ...(others !== undefined && { 'trivet/shared-with': others }) },
      namespace,
    );
  const guestAt = (ofOwner?: string, ofGuest?: string) =>
    plan([at(high, sharer('shop', 8080, ofOwner)), sharer('guest', 80, ofGuest)])[1];
  t.strictSame(
    [
      guestAt(),
      guestAt(undefined, 'shop'),
      guestAt('guest'),
      guestAt('other', 'shop'),
      guestAt('a, guest', 'shop'),
    ],
    [low, low, low, low, high],
  );
  const since = (time: string, one: Own) => withStatus(one, { addresses: [high], reason: 'Floating' }, time)!;
  const guest = since('2026', at(low, sharer('guest', 80)));
  t.strictSame(plan([since('2025', sharer('shop', 8080)), guest]), [high, high], 'earlier sharing stays');
  t.strictSame(
    plan([since('2025', sharer('shop', 8080, '')), guest]),
    [high, low],
    'until the first ends it',
  );
});

t.test('a new Service gets no node port or host port of another namespace', async (t) => {
  const owners = new AddressOwners(
    () => false,
    () => new Set([node]),
  );
  owners.update([['plant/scales', { spec: { type: 'NodePort', ports: [{ port: 80, nodePort: 30_900 }] } }]]);
  const spec = { containers: [{ name: 'a', ports: [{ containerPort: 80, hostPort: 502 }] }] };
  const pod = { metadata: { namespace: 'plant', name: 'modbus' }, spec };
  owners.putHostPorts('pod', [{ kind: 'Pod', apiVersion: 'v1', ...pod }]);
  const planIn = (namespace: string) =>
    plan(
      [30_900, 502, 503].map((port) => service(`p${port}`, { ports: [{ port }] }, {}, namespace)),
      { pool: [], owners },
    );
  t.strictSame(planIn('tenant'), ['PortInUse', 'PortInUse', node]);
  t.strictSame(planIn('plant'), [node, node, node]);
});

t.test('beside another load balancer, only the own class gets addresses', async (t) => {
  const all = [
    service('new'),
    at(low, service('old')),
    service('own', { loadBalancerClass: className }),
    service('other', { loadBalancerClass: 'example.net/lb' }),
  ];
  const once = at(high, service('taken'));
  const taken = { ...once, status: { ...once.status, loadBalancer: { ingress: [{ ip: node }] } } };
  const names = (...words: Parameters<typeof chooseOwn>) =>
    chooseOwn(...words)
      .map(({ metadata }) => metadata?.name)
      .join();
  t.equal(names(all, 'auto', false), 'new,old,own');
  t.equal(names([...all, taken], 'auto', false), 'old,own');
  t.equal(names(all, 'auto', true), 'own');
  t.equal(names(all, 'ignore', false), 'own');
  t.equal(names(all, 'serve', true), 'new,old,own');
  t.strictSame(
    [taken, once].map((one) => addressesOf(withStatus(one, null, '')!)),
    [[node], []],
  );
  t.equal(at(high, once), null, 'an equal status is not written');
});

t.test('the address of a Local Service follows its ready pod, and stays with its last one', async (t) => {
  const ending = { ready: false, serving: true, terminating: true };
  const old = { addresses: ['10.42.0.2'], nodeName: 'a', conditions: ending };
  const view = { nodeName: 'a', zone: '', isLost: () => false, hasQuorum: true, listens: () => false };
  const decide = (ready: boolean) => {
    const endpoints = [old, { addresses: ['10.42.1.2'], nodeName: 'b', conditions: { ready } }];
    const slices = [{ addressType: 'IPv4', ports: [{ port: 80 }], endpoints }];
    const sharers = [{ service: service('a', { externalTrafficPolicy: 'Local' }), slices }];
    return { serves: canServe(sharers, view), handsOver: canHandOver(sharers, view) };
  };
  t.strictSame(decide(false), { serves: true, handsOver: false });
  t.strictSame(decide(true), { serves: false, handsOver: true });
});

t.test('canServe needs a local pod, a listening host, or a way to any pod', async (t) => {
  const slices = [
    { addressType: 'IPv4', ports: [{ port: 80 }], endpoints: [{ addresses: ['10.42.1.2'], nodeName: 'b' }] },
  ];
  const view = { nodeName: 'a', zone: '', isLost: () => false, hasQuorum: false, listens: () => false };
  const can = (one: Own, more = {}) => canServe([{ service: one, slices }], { ...view, ...more });
  const local = service('a', { externalTrafficPolicy: 'Local' });
  const hosted = (namespace: string) => service('a', {}, { 'trivet/served-by-host': 'true' }, namespace);
  t.strictSame([can(service('a')), can(service('a'), { isLost: () => true })], [true, false]);
  t.strictSame([can(local), can(local, { nodeName: 'b' })], [false, true]);
  t.strictSame(
    [can(hosted('kube-system')), can(hosted('kube-system'), { listens: () => true }), can(hosted('shop'))],
    [false, true, true],
  );
});

t.test('a refused Service names the one that has its port or its address', async (t) => {
  const rivals = (pool: readonly string[], spec = {}) => {
    const renamed = service('b', spec);
    const services = [service('a', spec), renamed];
    const site = { userOf: () => undefined, nodeAddresses: () => [node], hostPorts: new Map() };
    return rivalsOf(renamed, planAddresses({ ...site, services, pool, check: () => ({ kind: 'free' }) }));
  };
  t.strictSame(rivals([]), ['Service shop/a']);
  t.strictSame(rivals([low]), ['Service shop/a']);
  t.strictSame(rivals([low, high], { loadBalancerIP: low }), ['Service shop/a']);
  t.strictSame(rivals([low], { loadBalancerIP: high }), []);
});

t.test('kube-vip’s address is given if possible, and never takes a working address away', async (t) => {
  const asking = (address: string) => service('z', {}, { 'kube-vip.io/loadbalancerIPs': address });
  t.strictSame(plan([service('a'), asking(low)]), [high, low]);
  t.strictSame(
    [asking(high), at(low, asking(high)), asking('0.0.0.0')].flatMap((one) => plan([one])),
    [high, low, low],
  );
  t.equal(explainDifference(asking(high), [high]), null);
  t.match(explainDifference(asking(high), [low]), /not at "192.0.2.10".* trivet\/address/);
});

t.test('MetalLB’s list of two families gives the IPv4 address, and reports the other', async (t) => {
  const both = service('a', {}, { 'metallb.io/loadBalancerIPs': `2001:db8::1, ${high}` });
  t.strictSame(plan([both]), [high]);
  t.match(explainDifference(both, [high]), /not at "2001:db8::1".* remove it/);
});

t.test('the ingress chooses its address before a Gateway', async (t) => {
  const own = (name: string, more = {}) =>
    service(name, {}, { 'trivet/served-by-host': 'true', ...more }, 'kube-system');
  t.strictSame(plan([own('trivet-gateway-a', { 'trivet/gateway': 'shop/a' }), own('trivet-ingress')]), [
    high,
    low,
  ]);
});

t.test('a Service gets a floating address of each of its families', async (t) => {
  const pool = poolOf([`${low}-${high}`, '2001:DB8:0::10/127']);
  const [first, second] = ['2001:db8::10', '2001:db8::11'];
  const both = { ipFamilies: ['IPv6', 'IPv4'] };
  const asking = service('b', both, { 'metallb.io/loadBalancerIPs': `2001:DB8::010, ${high}` });
  t.strictSame(plan([service('a', both), asking], { pool }), [`${low} ${second}`, `${high} ${first}`]);
  t.strictSame(plan([service('a'), service('b', { ipFamilies: ['IPv6'] })], { pool }), [low, first]);
  t.strictSame(plan([service('a', both)], { pool: [first] }), [first]);
  t.strictSame(
    plan([service('a', both), at(low, service('b', both))], { pool: [low, high, first] }),
    [`${high} ${first}`, low],
    'a Service keeps its IPv4 address if no IPv6 address is left',
  );
  const gateway = (spec = {}) =>
    service(
      'a',
      { ...both, ...spec },
      { 'trivet/served-by-host': 'true', 'trivet/gateway': 'a/b' },
      'kube-system',
    );
  for (const [one, address] of [
    [gateway(), low],
    [gateway({ loadBalancerIP: second }), second],
    [at(second, gateway()), second],
  ] as const)
    t.strictSame(plan([one], { pool }), [address], 'a Gateway has one address');
});

t.test('the ports of a Compose project stay at the nodes if the pool has only IPv6', async (t) => {
  const spec = { ipFamilies: ['IPv4', 'IPv6'] };
  const services = [service('a', spec, { 'trivet/shared-address': 'compose' }), service('b', spec)];
  t.strictSame(plan(services, { pool: ['2001:db8::1'] }), [node, '2001:db8::1']);
});

t.test('a port inside of another Service’s range is taken', async (t) => {
  const shared = { 'trivet/shared-address': 'compose' };
  const ranged = service('a', {}, { ...shared, 'trivet/port-ranges': '80-5000/tcp' });
  const services = [ranged, service('b', { ports: [{ port: 4000 }] }, shared)];
  t.strictSame(plan(services), [low, high]);
  t.strictSame(plan(services, { pool: [] }), [node, 'PortInUse']);
});

t.test('the setting for IPv6 refuses a whole network, and reserved addresses', async (t) => {
  t.equal(validatePool(['2001:DB8::100/120'], 6), null);
  t.match(validatePool(['2001:db8::/64'], 6), /at most 256/);
  t.strictSame(poolOf(['2001:db8::/64']), []);
  for (const entry of ['fe80::1', '::1', 'fd42:7472:6976:1::1'])
    t.match(validatePool([entry], 6), /reserved/);
  t.match(validatePool(['2001:db8::1']), /to the setting ipv6Addresses/);
});
