import t from 'tap';
import { resources } from '../../client/object-ref.ts';
import { runControllers } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';

t.test('every cluster has the Service kube-dns', async (t) => {
  const cluster = await openVirtualCluster(t);
  runControllers(t, cluster);
  const ref = { ...resources.services, namespace: 'kube-system', name: 'kube-dns' };
  const service = await until('the service exists', () => cluster.client.find(ref), 20);
  t.has(service, { spec: { clusterIP: '10.96.0.10', ports: [{ protocol: 'UDP' }, { protocol: 'TCP' }] } });
});
