/** Valid workloads with extreme or forged fields, with the real controllers. */
import t from 'tap';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { readSchedule } from '../../kubernetes/controllers/cron-jobs/schedule.ts';
import { planNamespaceDeletion } from '../../kubernetes/controllers/namespaces/plan-deletion.ts';
import { statefulPod } from '../../kubernetes/controllers/stateful-sets/stateful-pod.ts';
import { runControllers, runWorkloads } from '../../kubernetes/controllers/testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../../kubernetes/controllers/testing/virtual-time.ts';
import { roomForPods } from '../../kubernetes/controllers/workloads/pending-limit.ts';

const head = { kind: '', apiVersion: '' };
const huge = 2 ** 31 - 1;

t.test('workloads with billions of replicas stop at the limit of pending pods', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  const { warnings } = runWorkloads(t, cluster);
  const create = (resource: 'replicaSets' | 'statefulSets' | 'jobs', name: string, more: object) => {
    const isJob = resource === 'jobs';
    // 17 pods of this size reach the limit.
    const containers = [{ name: 'c', image: 'i', args: ['x'.repeat(500_000)] }];
    const template = {
      metadata: { labels: { name } },
      spec: { containers, restartPolicy: isJob ? 'Never' : 'Always' },
    };
    const spec = {
      template,
      ...(!isJob && { replicas: huge, selector: { matchLabels: { name } } }),
      ...more,
    };
    return client.create<unknown>(resources[resource], {
      ...head,
      metadata: { name, namespace: 'default' },
      spec,
    });
  };
  await create('replicaSets', 'a', {});
  await create('statefulSets', 'b', {});
  await create('statefulSets', 'c', { podManagementPolicy: 'Parallel' });
  await create('jobs', 'd', { parallelism: huge });
  await create('jobs', 'e', {
    completionMode: 'Indexed',
    completions: huge,
    successPolicy: { rules: [{ succeededIndexes: `0-${huge - 1}` }] },
  });
  const counts = async () => {
    const { items } = await client.list({ ...resources.pods, namespace: 'default', metadataOnly: true });
    return [...'abcde']
      .map((name) => items.filter(({ metadata }) => metadata.name?.startsWith(name)).length)
      .join();
  };
  await clock.advance(10_000);
  await until('all workloads have pods', async () => (await counts()) === '17,1,17,17,1');
  await clock.advance(10_000);
  t.equal(await counts(), '17,1,17,17,1');
  t.strictSame(warnings, []);
});

t.test('pods that have started make room for further ones', async (t) => {
  const room = (count: number, phase: string) =>
    roomForPods({ ...head, metadata: {} }, Array(count).fill({ status: { phase } }));
  t.same([room(990, 'Pending'), room(2_000, 'Pending'), room(2_000, 'Running')], [10, 0, 500]);
});

t.test('a schedule asks for few offsets of its time zone, however old its last run is', async (t) => {
  const { prototype } = Intl.DateTimeFormat;
  const calls = t.capture(prototype, 'formatToParts', prototype.formatToParts);
  const now = Date.UTC(2030, 0, 1);
  t.equal(readSchedule('* * * * *', 'Europe/Berlin').nextAfter(now), now + 60_000);
  t.equal(readSchedule('0 0 30 2 *', 'Europe/Berlin').lastIn(0, now), null);
  t.ok(calls().length < 20);
});

t.test('a forged revision cannot move the pod of a StatefulSet to another namespace', async (t) => {
  const metadata = { name: 'forged', namespace: 'other', ownerReferences: [{ uid: 'forged' }] };
  const revision = {
    ...head,
    metadata: { name: 'a' },
    data: { metadata, spec: { template: { metadata, spec: {} } } },
  };
  const pod = statefulPod({ ...head, metadata: { name: 'db', namespace: 'team', uid: '1' } }, 0, revision);
  t.has(pod.metadata, { name: 'db-0', namespace: 'team', ownerReferences: [{ uid: '1' }] });
});

t.test('a deleted namespace keeps its NetworkPolicies until its pods are gone', async (t) => {
  const namespace: ApiObject = {
    ...head,
    metadata: { name: 'team', deletionTimestamp: '2030-01-01T00:00:00Z' },
  };
  const content = (group: string, resource: string) => ({
    of: { group, version: 'v1', resource },
    items: [{ ...head, metadata: {} }],
    count: 1,
    failure: '',
  });
  const [pods, policies] = [content('', 'pods'), content('networking.k8s.io', 'networkpolicies')];
  const removed = (...contents: (typeof pods)[]) =>
    planNamespaceDeletion({ namespace, contents, stale: [], now: '' }).map(
      (action) => 'of' in action && action.of,
    );
  t.same([removed(policies, pods), removed(policies)], [[pods.of], [policies.of]]);
});
