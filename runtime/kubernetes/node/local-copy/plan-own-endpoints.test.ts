import t from 'tap';
import { listAt } from '../../api/objects/read-path.ts';
import type { Endpoint } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { sliceManager } from '../../controllers/endpoints/plan-slices.ts';
import { type ObservedEndpoints, planOwnEndpoints } from './plan-own-endpoints.ts';

t.test('planOwnEndpoints replaces only the endpoints that the controller wrote for this node', async (t) => {
  const endpoint = (nodeName: string, ip: string) => ({
    nodeName,
    addresses: [ip],
    conditions: { ready: true },
  });
  const slice = (manager: string, endpoints: readonly object[]) => {
    const labels = { 'kubernetes.io/service-name': 'web', 'endpointslice.kubernetes.io/managed-by': manager };
    return { metadata: { namespace: 'd', name: manager, labels }, endpoints };
  };
  const pod = (podIP: string, status: string) => ({
    metadata: { namespace: 'd', name: podIP, labels: { app: 'web' } },
    spec: { nodeName: 'n1' },
    status: { podIP, conditions: [{ type: 'Ready', status }] },
  });
  const slices = planOwnEndpoints({
    nodeName: 'n1',
    pods: [pod('10.0.1.5', 'True'), pod('10.0.1.6', 'False')],
    services: [
      {
        metadata: { namespace: 'd', name: 'web' },
        spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
      },
    ],
    slices: [
      slice(sliceManager, [endpoint('n1', '10.0.1.2'), endpoint('n2', '10.0.2.2')]),
      slice('user', [endpoint('n1', '192.0.2.1')]),
    ],
  } as unknown as ObservedEndpoints);
  const all = slices.flatMap((one) => listAt(one, 'endpoints')) as unknown as Endpoint[];
  t.strictSame(
    all.map(({ addresses, conditions }) => `${addresses} ${conditions?.ready}`),
    ['10.0.2.2 true', '192.0.2.1 true', '10.0.1.5 true', '10.0.1.6 false'],
  );
});
