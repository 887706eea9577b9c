/** Kubernetes' conformance tests of endpoints (network/endpointslice, network/endpointslicemirroring). */
import t, { type Test } from 'tap';
import { until } from '../../../../testing/until.ts';
import { missingImage } from '../testing/fake-nodes.ts';
import { pod } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import { nameOf } from '../testing/workload-steps.ts';

const { test } = await openWorkloads(t);
const ports = [{ name: 'example', port: 80, protocol: 'TCP' }];
const serviceKey = 'kubernetes.io/service-name';
const ofService = `${serviceKey}=s`;
const managerKey = 'endpointslice.kubernetes.io/managed-by';

await test('EndpointSlice should create and delete Endpoints and EndpointSlices for a Service with a selector specified', async (t, {
  of,
  services,
}) => {
  const [endpoints, slices] = [of('v1', 'Endpoints'), of('discovery.k8s.io/v1', 'EndpointSlice')];
  await services.create({ metadata: { name: 's' }, spec: { selector: { matches: 'nothing' }, ports } });
  t.notOk((await endpoints.until('s', () => true, 30)).subsets);
  const [slice] = await slices.untilList((all) => all.length > 0, ofService);
  t.equal(slice.metadata.labels[managerKey], 'endpointslice-controller.k8s.io');
  t.same(slice.endpoints ?? [], []);
  await services.remove('s');
  await endpoints.untilGone('s', 30);
  await slices.untilList((all) => all.length === 0, ofService);
});

const addressesOf = ({ addresses = [], notReadyAddresses = [] }: Json): Json[] => [
  ...addresses,
  ...notReadyAddresses,
];
const endpointsOf = ({ endpoints }: Json): Json[] => endpoints ?? [];

/** Describes an address, the object behind it and its ports, in a form that can be sorted and compared. */
function describe(ip: string, { kind, namespace, name, uid }: Json, own: readonly Json[]): string {
  return JSON.stringify([
    ip,
    kind,
    namespace,
    name,
    uid,
    own.map((one) => [one.name, one.protocol, one.port]),
  ]);
}

/**
 * Checks the EndpointSlices and the Endpoints of a service with one port. Each target is a pod and its port.
 * The ports differ, so each pod needs a slice and a subset of its own.
 */
async function checkTargets(
  t: Test,
  { of }: Clients,
  service: Json,
  targets: readonly (readonly [Json, number])[],
): Promise<void> {
  const [name, count] = [nameOf(service), targets.length];
  const slices = await of('discovery.k8s.io/v1', 'EndpointSlice').untilList(
    (all) => all.length >= Math.max(1, count) && all.flatMap(endpointsOf).length >= count,
    `${serviceKey}=${name}`,
  );
  const endpoints = await of('v1', 'Endpoints').until(
    name,
    ({ subsets = [] }) => subsets.length === count && subsets.flatMap(addressesOf).length === count,
  );
  const expected = targets
    .map(([{ metadata, status }, port]) =>
      describe(status.podIP, { kind: 'Pod', ...metadata }, [{ ...service.spec.ports[0], port }]),
    )
    .sort();
  t.equal(nameOf(endpoints), name);
  const inSubsets = (endpoints.subsets ?? []).flatMap((subset: Json) =>
    addressesOf(subset).map(({ ip, targetRef }) => describe(ip, targetRef, subset.ports)),
  );
  t.same(inSubsets.sort(), expected);
  t.same(
    slices.map((slice) => slice.ports?.length ?? 0),
    count === 0 ? [0] : slices.map(() => 1),
    'a service without pods has one slice without ports; otherwise each slice has one port',
  );
  const inSlices = slices.flatMap((slice) =>
    endpointsOf(slice).map(({ addresses, targetRef }) => describe(addresses[0], targetRef, slice.ports)),
  );
  // An address may be in more than one slice.
  t.same([...new Set(inSlices)].sort(), expected);
}

await test('EndpointSlice should create Endpoints and EndpointSlices for Pods matching a Service', async (t, api) => {
  const { of, services, pods } = api;
  const createPod = (name: string, own: readonly Json[]) =>
    pods.create(
      pod(name, { image: missingImage, ports: own }, {}, { labels: { [name]: 'on', shared: 'on' } }),
    );
  const createService = (name: string, label: string, targetPort: number | string) =>
    services.create({
      metadata: { name },
      spec: {
        selector: { [label]: 'on' },
        publishNotReadyAddresses: true,
        ports: [{ ...ports[0], targetPort }],
      },
    });
  // The fake nodes give all pods the same address. They do not start these pods, so the test does it.
  const start = async (name: string, ip: string): Promise<Json> => {
    await pods.until(name, ({ spec }) => spec.nodeName);
    await pods.patch(`${name}/status`, { status: { phase: 'Running', podIP: ip, podIPs: [{ ip }] } });
    return await pods.until(name, ({ status }) => status.podIPs?.length);
  };
  await createPod('one', [{ name: 'named', containerPort: 3000 }]);
  await createPod('two', [
    { name: 'named', containerPort: 3001 },
    { name: 'other', containerPort: 3002 },
  ]);
  const byNumber = await createService('by-number', 'one', 3000);
  const byName = await createService('by-name', 'shared', 'named');
  const withoutPods = await createService('without-pods', 'three', 8080);
  const one = [await start('one', '192.0.2.21'), 3000] as const;
  const two = [await start('two', '192.0.2.22'), 3001] as const;
  await checkTargets(t, api, byNumber, [one]);
  await checkTargets(t, api, byName, [one, two]);
  await checkTargets(t, api, withoutPods, []);
  const slices = of('discovery.k8s.io/v1', 'EndpointSlice');
  for (const slice of await slices.list(`${serviceKey}=by-name`)) await slices.remove(nameOf(slice));
  await checkTargets(t, api, byName, [one, two]);
});

await test('EndpointSliceMirroring should mirror a custom Endpoints resource through create update and delete', async (t, {
  of,
  services,
}) => {
  const [endpoints, slices] = [of('v1', 'Endpoints'), of('discovery.k8s.io/v1', 'EndpointSlice')];
  const custom = (ip: string) => ({
    metadata: { name: 's' },
    subsets: [{ addresses: [{ ip }], ports: [{ port: 80 }] }],
  });
  const untilSlices = (expected: string, holds: (all: readonly Json[]) => boolean) =>
    until(
      expected,
      async () => {
        const all = await slices.list(ofService);
        return holds(all) && all;
      },
      12,
    );
  const checkMirror = (slice: Json, ip: string): void => {
    t.equal(slice.metadata.labels[managerKey], 'endpointslicemirroring-controller.k8s.io');
    t.same(
      slice.ports.map(({ port }: Json) => port),
      [80],
    );
    t.same(
      endpointsOf(slice).map(({ addresses }) => addresses),
      [[ip]],
    );
  };
  const [first, second] = ['192.0.2.10', '192.0.2.11'];
  await services.create({ metadata: { name: 's' }, spec: { ports } });
  await endpoints.create(custom(first));
  for (const slice of await untilSlices('there is a slice', (all) => all.length > 0))
    checkMirror(slice, first);
  await endpoints.put('s', custom(second));
  const [changed] = await untilSlices(
    'the only slice has the new address',
    (all) => all.length === 1 && all[0].endpoints[0].addresses[0] === second,
  );
  checkMirror(changed, second);
  await endpoints.remove('s');
  await untilSlices('there is no slice', (all) => all.length === 0);
});
