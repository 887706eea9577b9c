import t from 'tap';
import { empty } from '../../../testing/empty.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import type { Write } from '../../client/writes.ts';
import { planEndpoints } from './plan-endpoints.ts';
import { planSlices } from './plan-slices.ts';

const labels = { app: 'web' };

function service(spec: object = {}): ApiObject {
  const ports = [{ name: 'http', port: 80, targetPort: 8080, protocol: 'TCP' }];
  return {
    kind: 'Service',
    apiVersion: 'v1',
    metadata: { name: 'web', namespace: 'd', uid: 's' },
    spec: { selector: labels, ports, clusterIP: '10.96.0.9', ipFamilies: ['IPv4'], ...spec },
  };
}

function pod(index: number, { isReady = true, isDeleted = false, spec = {} } = {}): ApiObject {
  const name = `p${index}`;
  const deletion = isDeleted ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {};
  const podIPs = [{ ip: `10.42.${index >> 8}.${index & 255}` }, { ip: `fd00::${index.toString(16)}` }];
  return {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: { name, namespace: 'd', uid: name, labels, ...deletion },
    spec: { nodeName: 'n', ...spec },
    status: { phase: 'Running', podIPs, conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] },
  };
}

function pods(from: number, to: number): readonly ApiObject[] {
  return Array.from({ length: to - from }, (_, index) => pod(from + index));
}

const zones = new Map([['n', 'z1']]);

function plan(
  of: ApiObject,
  found: readonly ApiObject[],
  slices: readonly ApiObject[] = [],
): readonly Write[] {
  return planSlices({ service: of, pods: found, slices, zones });
}

/** The slices after the writes. */
function apply(writes: readonly Write[], slices: readonly ApiObject[] = []): readonly ApiObject[] {
  const next = new Map(slices.map((slice) => [slice.metadata.name, slice]));
  for (const write of writes) {
    if (write.kind === 'remove') next.delete(write.ref.name);
    if (write.kind === 'update') next.set(write.object.metadata.name, write.object);
    if (write.kind !== 'create') continue;
    const name = `new${next.size}`;
    next.set(name, { ...write.object, metadata: { ...write.object.metadata, name } });
  }
  return [...next.values()];
}

function sizes(slices: readonly ApiObject[]): readonly number[] {
  return slices.map((slice) => (slice as unknown as EndpointSlice).endpoints!.length).sort((a, b) => b - a);
}

t.test('planSlices puts at most 100 endpoints into a slice, and changes few slices', async (t) => {
  const first = apply(plan(service(), pods(0, 250)));
  t.same(sizes(first), [100, 100, 50]);
  t.same(plan(service(), pods(0, 250), first), [], 'correct slices are not changed');
  const removed = plan(service(), pods(1, 250), first);
  t.match(removed, [{ kind: 'update' }]);
  t.equal(removed.length, 1);
  const added = plan(service(), pods(1, 260), apply(removed, first));
  t.match(added, [{ kind: 'update' }]);
  t.equal(added.length, 1);
  const all = apply(plan(service(), pods(0, 420), first), first);
  t.same(
    sizes(all).reduce((sum, size) => sum + size),
    420,
  );
  t.equal(sizes(all).length, 5);
  const few = apply(plan(service(), pods(0, 1), all), all);
  t.same(sizes(few), [1], 'empty slices are deleted');
  t.same(sizes(apply(plan(service(), [], few), few)), [0], 'the last slice stays');
});

t.test('planSlices leaves the slices of other controllers alone', async (t) => {
  const [own] = apply(plan(service(), pods(0, 1))) as [ApiObject];
  const manager = 'endpointslice.kubernetes.io/managed-by';
  const metadata = { name: 'other', labels: { ...own.metadata.labels, [manager]: 'example.com' } };
  t.match(plan(service(), [], [{ ...own, metadata }]), [{ kind: 'create' }]);
  t.same(plan(service({ selector: {} }), [], [own]), [], 'without a selector, a user writes the endpoints');
});

t.test('planSlices describes each endpoint', async (t) => {
  const endpoint = (of: ApiObject, one: ApiObject) =>
    (apply(plan(of, [one]))[0] as unknown as EndpointSlice).endpoints![0];
  for (const [name, of, one, expected] of [
    ['the pod is ready', service(), pod(1), { ready: true, serving: true, terminating: false }],
    [
      'the pod is starting',
      service(),
      pod(1, { isReady: false }),
      { ready: false, serving: false, terminating: false },
    ],
    [
      'the pod is terminating',
      service(),
      pod(1, { isDeleted: true }),
      { ready: false, serving: true, terminating: true },
    ],
    [
      'the Service publishes addresses of pods that are not ready',
      service({ publishNotReadyAddresses: true }),
      pod(1, { isReady: false }),
      { ready: true, serving: false, terminating: false },
    ],
  ] as const)
    t.same(endpoint(of, one)?.conditions, expected, name);
  const named = pod(1, { spec: { hostname: 'h', subdomain: 'web' } });
  t.has(endpoint(service({ trafficDistribution: 'PreferClose' }), named), {
    addresses: ['10.42.0.1'],
    hostname: 'h',
    nodeName: 'n',
    zone: 'z1',
    hints: { forZones: [{ name: 'z1' }] },
  });
  const both = apply(plan(service({ ipFamilies: ['IPv6', 'IPv4'] }), [pod(1)]));
  t.same(
    both.map(({ addressType }) => addressType),
    ['IPv6', 'IPv4'],
  );
  const headless = apply(plan(service({ clusterIP: 'None', ports: [] }), [pod(1)]))[0];
  t.match(headless, { ports: empty, metadata: { labels: { 'service.kubernetes.io/headless': '' } } });
});

t.test('planEndpoints separates ready addresses from others', async (t) => {
  const found = [pod(1), pod(2, { isReady: false }), pod(3, { isDeleted: true })];
  const [write] = planEndpoints({ service: service(), pods: found, endpoints: null });
  t.has(write, {
    kind: 'create',
    object: {
      subsets: [
        {
          addresses: [{ ip: '10.42.0.1', targetRef: { name: 'p1' } }],
          notReadyAddresses: [{ ip: '10.42.0.2' }],
          ports: [{ name: 'http', port: 8080 }],
        },
      ],
    },
  });
  const { object } = write as { readonly object: ApiObject };
  t.same(planEndpoints({ service: service(), pods: found, endpoints: object }), []);
  const [truncated] = planEndpoints({ service: service(), pods: pods(0, 1001), endpoints: object });
  const annotations = { 'endpoints.kubernetes.io/over-capacity': 'truncated' };
  t.match(truncated, { kind: 'update', object: { metadata: { annotations } } });
  const headless = service({ clusterIP: 'None', ports: [] });
  const [bare] = planEndpoints({ service: headless, pods: [pod(1)], endpoints: null });
  t.has(bare, { object: { subsets: [{ addresses: [{ ip: '10.42.0.1' }] }] } });
});
