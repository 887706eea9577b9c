/** Kubernetes' conformance tests of endpoints (network/endpointslice, network/endpointslicemirroring). */
import t from 'tap';
import { labels, pod } from '../testing/objects.ts';
import { openWorkloads } from '../testing/open-workloads.ts';
import { untilReady } from '../testing/workload-steps.ts';

const { test } = await openWorkloads(t);
const ports = [{ name: 'example', port: 80, protocol: 'TCP' }];
const ofService = 'kubernetes.io/service-name=s';
const managerKey = 'endpointslice.kubernetes.io/managed-by';

await test('EndpointSlice should create and delete Endpoints and EndpointSlices for a Service with a selector specified', async (t, {
  of,
  services,
}) => {
  const [endpoints, slices] = [of('v1', 'Endpoints'), of('discovery.k8s.io/v1', 'EndpointSlice')];
  await services.create({ metadata: { name: 's' }, spec: { selector: { matches: 'nothing' }, ports } });
  t.notOk((await endpoints.until('s', () => true)).subsets);
  const [slice] = await slices.untilList((all) => all.length > 0, ofService);
  t.equal(slice.metadata.labels[managerKey], 'endpointslice-controller.k8s.io');
  t.same(slice.endpoints ?? [], []);
  await services.remove('s');
  await endpoints.untilGone('s');
  await slices.untilList((all) => all.length === 0, ofService);
});

await test('EndpointSlice should create Endpoints and EndpointSlices for Pods matching a Service', async (_, {
  of,
  services,
  pods,
}) => {
  await pods.create(pod('served', {}, {}, { labels }));
  await untilReady(pods, 1);
  await services.create({ metadata: { name: 's' }, spec: { selector: labels, ports } });
  await of('v1', 'Endpoints').until(
    's',
    ({ subsets }) => subsets[0].addresses[0].targetRef.name === 'served',
  );
  const slices = of('discovery.k8s.io/v1', 'EndpointSlice');
  await slices.untilList(([slice]) => slice.endpoints[0].targetRef.name === 'served', ofService);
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
  const checkMirror = async (ip: string): Promise<void> => {
    const found = await slices.untilList(
      (all) => all.length === 1 && all[0].endpoints[0].addresses[0] === ip,
      ofService,
    );
    const [{ metadata, ports: own, endpoints: mirrored }] = found;
    t.equal(metadata.labels[managerKey], 'endpointslicemirroring-controller.k8s.io');
    t.match(
      [own, mirrored],
      [
        { length: 1, 0: { port: 80 } },
        { length: 1, 0: { addresses: { length: 1 } } },
      ],
    );
  };
  await services.create({ metadata: { name: 's' }, spec: { ports } });
  await endpoints.create(custom('192.0.2.10'));
  await checkMirror('192.0.2.10');
  await endpoints.put('s', custom('192.0.2.11'));
  await checkMirror('192.0.2.11');
  await endpoints.remove('s');
  await slices.untilList((all) => all.length === 0, ofService);
});
