import t from 'tap';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isUnproven, type Workload } from './workloads.ts';

t.test('the ready pods of an earlier release do not prove a Deployment', async (t) => {
  const ready: Pod = { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } };
  const judge = (change: object): boolean => {
    const status = { observedGeneration: 2, replicas: 1, readyReplicas: 1, updatedReplicas: 1, ...change };
    const workload = { metadata: { generation: 2 }, spec: { replicas: 1 }, status } as Workload;
    return isUnproven('Deployment', workload, [ready]);
  };
  t.notOk(judge({}));
  t.ok(judge({ updatedReplicas: 0 }), 'no new pod exists yet');
  t.ok(judge({ observedGeneration: 1 }), 'the status is about the earlier template');
});
