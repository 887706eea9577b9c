import t from 'tap';
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { planSlices } from '../../controllers/endpoints/plan-slices.ts';
import { candidatesOf, chooseAnywhere } from './choose-endpoints.ts';

const zones = new Map(Object.entries({ 1: 'east', 2: 'east', 3: 'west', 4: 'west', 5: 'north' }));
const metadata = { name: 'web', namespace: 'd', uid: 's', labels: { app: 'web' } };
const pods = ['1', '2', '3'].map((name) => ({
  kind: 'Pod',
  apiVersion: 'v1',
  metadata: { ...metadata, name, uid: name },
  spec: { nodeName: name },
  status: {
    phase: 'Running',
    podIPs: [{ ip: `10.42.0.${name}` }],
    conditions: [{ type: 'Ready', status: 'True' }],
  },
}));

/** Returns for each node the nodes that get its connections. */
function targetsWith(trafficDistribution: string): readonly string[] {
  const ports = [{ port: 80, targetPort: 80, protocol: 'TCP' }];
  const spec = {
    selector: metadata.labels,
    ports,
    clusterIP: '10.96.0.9',
    ipFamilies: ['IPv4'],
    trafficDistribution,
  };
  const slices = planSlices({
    service: { kind: 'Service', apiVersion: 'v1', metadata, spec },
    pods,
    slices: [],
    zones,
  }).flatMap((write) => (write.kind === 'create' ? (write.object as unknown as EndpointSlice) : []));
  return [...zones].map(([nodeName, zone]) =>
    chooseAnywhere(candidatesOf(slices, '', 'TCP', { nodeName, zone, isLost: () => false }), zone)
      .map(({ address }) => address.at(-1))
      .join(''),
  );
}

t.test('connections prefer the same node, then the same zone', async (t) => {
  t.strictSame(targetsWith('PreferSameNode'), ['1', '2', '3', '3', '123']);
  t.strictSame(targetsWith('PreferSameZone'), ['12', '12', '3', '3', '123']);
});
