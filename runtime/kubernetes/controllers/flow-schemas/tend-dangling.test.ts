import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt } from '../../api/objects/read-path.ts';
import { resources } from '../../client/object-ref.ts';
import { runControllers } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';
import { planDangling } from './tend-dangling.ts';

const now = '2026-01-01T00:00:00Z';
const schemaWith = (conditions: readonly object[] = []): ApiObject => ({
  kind: 'FlowSchema',
  apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
  metadata: { name: 's' },
  spec: { priorityLevelConfiguration: { name: 'level' } },
  status: { conditions },
});

t.test(
  'planDangling writes whether the priority level exists, unless the status already says so',
  async (t) => {
    const conditionOf = (schema: ApiObject, hasLevel: boolean) => {
      const [write] = planDangling({ schema, hasLevel, now });
      return write?.kind === 'update' ? listAt(write.object, 'status', 'conditions') : null;
    };
    const found = conditionOf(schemaWith(), true);
    t.match(found, [{ type: 'Dangling', status: 'False', reason: /^Found$/, lastTransitionTime: now }]);
    t.equal(conditionOf(schemaWith(found as object[]), true), null);
    const missing = conditionOf(schemaWith(found as object[]), false);
    t.match(missing, [
      { status: 'True', reason: 'NotFound', message: /named "level" but there is no such object/ },
    ]);
    t.equal(missing?.length, 1);
    t.same(planDangling({ schema: null, hasLevel: false, now }), []);
  },
);

t.test('startControllers sets the condition Dangling of default FlowSchemas in a new cluster', async (t) => {
  const cluster = await openVirtualCluster(t);
  runControllers(t, cluster);
  const statusOf = async (name: string) => {
    const schema = await cluster.client.find({ ...resources.flowSchemas, namespace: '', name });
    const [condition] =
      schema === null ? [] : (listAt(schema, 'status', 'conditions') as { status?: string }[]);
    return condition?.status ?? null;
  };
  t.equal(await until('the FlowSchema exempt has a condition', () => statusOf('exempt')), 'False');
  t.equal(
    await until('the FlowSchema service-accounts has a condition', () => statusOf('service-accounts')),
    'False',
  );
});
