import t from 'tap';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { formatMetrics } from '../../kubernetes/apiserver/metrics/metric-page.ts';
import { statusMetrics } from './appliance-metrics.ts';

t.test('statusMetrics shows the role, a missing leader, and an update that has rolled back', async (t) => {
  const status = {
    self: { id: 'b' },
    leader: null,
    nodes: [
      { id: 'a', role: 'voter' },
      { id: 'b', role: 'spare', online: true },
    ],
    warnings: [],
    system: { name: 'shop', version: '2', slot: 'a', state: 'good', other: { state: 'failed' } },
  } as unknown as ClusterStatus;
  const text = (await formatMetrics(statusMetrics(status))).join('');
  t.same(text.match(/^trivet.*(?= 1$)/gm), [
    'trivet_node_role{role="spare"}',
    'trivet_cluster_members_online',
    'trivet_system_info{name="shop",version="2",slot="a"}',
    'trivet_update_failed',
  ]);
});
