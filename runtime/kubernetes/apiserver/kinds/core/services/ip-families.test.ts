import t from 'tap';
import { readAddressRange } from '../../../../../base/cluster-network.ts';
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import { stringsAt } from '../../../../api/objects/read-path.ts';
import { created, describeErrors, normalize, patched, updated } from '../../testing/strategy-steps.ts';
import { claimsOfService } from './allocation.ts';
import { services, servicesIn } from './services.ts';

const preferring = servicesIn(
  () => readAddressRange('10.96.0.0/12')!,
  () => true,
);
const [ipv4, ipv6] = ['10.96.1.0', 'fd42:7472:6977::100'];
const [single, prefer, dual] = [
  { ipFamilyPolicy: 'SingleStack' },
  { ipFamilyPolicy: 'PreferDualStack' },
  { ipFamilyPolicy: 'RequireDualStack' },
];
const serviceOf = (spec: object) => ({
  kind: 'Service',
  apiVersion: 'v1',
  metadata: { name: 'web' },
  spec: { ports: [{ port: 80 }], selector: { a: 'b' }, ...spec },
});
const addressesOf = (service: ApiObject) => stringsAt(service, 'spec', 'clusterIPs');

/** Returns the stored object, or throws the errors. */
function write(sent: object, old: ApiObject | null, strategy = services): ApiObject {
  const prepared = old === null ? created(strategy, sent) : updated(strategy, sent, old);
  const next = normalize(strategy.allocate!(prepared, () => 0, new Set()));
  const errors = [...strategy.check!(next), ...(old === null ? [] : strategy.checkUpdate!(next, old))];
  if (errors.length > 0) throw new Error(describeErrors(errors).join('; '));
  return next;
}
const create = (spec: object, strategy = services) => write(serviceOf(spec), null, strategy);
const patch = (old: ApiObject, spec: object, strategy = services) =>
  write(patched(old, { spec }), old, strategy);

t.test('a new Service gets an address of each family that it asks for', async (t) => {
  const cases = [
    [{}, [ipv4]],
    [prefer, [ipv4]],
    [dual, [ipv4, ipv6]],
    [{ ipFamilies: ['IPv6'] }, [ipv6]],
    [{ ...dual, ipFamilies: ['IPv6'] }, [ipv6, ipv4]],
    [{ ...prefer, ipFamilies: ['IPv4', 'IPv6'] }, [ipv4, ipv6]],
    [{ ...dual, clusterIP: 'fd42:7472:6977::5' }, ['fd42:7472:6977::5', ipv4]],
  ] as const;
  for (const [spec, addresses] of cases)
    t.strictSame(addressesOf(create(spec)), addresses, JSON.stringify(spec));
  t.has(create({}).spec, { ...single, ipFamilies: ['IPv4'] });
  t.strictSame(addressesOf(create(prefer, preferring)), [ipv4, ipv6]);
  t.has(create({ ...dual, clusterIP: 'None' }).spec, { clusterIPs: ['None'], ipFamilies: ['IPv4', 'IPv6'] });
  t.throws(() => create({ ipFamilies: ['IPv4', 'IPv6'] }), /ipFamilyPolicy: .* multiple IP families/);
});

t.test('a Service changes its families only with its policy', async (t) => {
  const both = patch(create({}), dual);
  t.strictSame(addressesOf(both), [ipv4, ipv6]);
  t.strictSame(addressesOf(patch(both, single)), [ipv4]);
  for (const spec of [{}, { clusterIP: ipv4 }, { ...dual, ipFamilies: ['IPv4'] }])
    t.strictSame(write(serviceOf(spec), both).spec, both.spec, 'a replacement may leave the values out');
  t.throws(() => patch(both, { clusterIPs: [ipv4] }), /must be set to 'SingleStack'/);
  t.throws(() => patch(both, { ipFamilies: ['IPv6', 'IPv4'] }), /may not change once set/);
  t.strictSame(addressesOf(patch(both, { type: 'ExternalName', externalName: 'a.test' })), []);
  t.strictSame(addressesOf(patch(create(prefer), { ports: [{ port: 81 }] }, preferring)), [ipv4]);
  t.strictSame(addressesOf(patch(create(prefer, preferring), { ports: [{ port: 81 }] })), [ipv4, ipv6]);
});

t.test('all spellings of an IPv6 address have one claim', async (t) => {
  t.strictSame(claimsOfService(create({ clusterIP: 'FD42:7472:6977:0::0100' })), [`serviceips/${ipv6}`]);
});
