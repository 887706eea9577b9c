import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { numberAt, stringAt } from '../../api/objects/read-path.ts';
import type { Deployment } from '../../api/schemas/generated/types/api-apps-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { isReady } from '../../client/machinery/pod-state.ts';
import { resources } from '../../client/object-ref.ts';
import { runFakeNodes } from '../testing/fake-nodes.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';

const ref = { ...resources.deployments, namespace: 'd', name: 'web' };

function deployment(replicas: number, spec: object = {}): ApiObject {
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'web:1' }] } };
  return {
    kind: 'Deployment',
    apiVersion: 'apps/v1',
    metadata: { name: 'web', namespace: 'd' },
    spec: { replicas, selector: { matchLabels: labels }, template, ...spec },
  };
}

async function openTest(t: Parameters<typeof openVirtualCluster>[0]) {
  const cluster = await openVirtualCluster(t);
  const controllers = runControllers(t, cluster);
  const workloads = runWorkloads(t, cluster);
  await cluster.client.create(resources.namespaces, namespaceOf('d'));
  return { ...cluster, warnings: () => [...controllers.warnings, ...workloads.warnings] };
}

/** Waits until all pods have this image, and the Deployment says that it is complete. */
async function rolledOut(client: ApiClient, image: string, replicas: number): Promise<ApiObject> {
  return await until(`${replicas} pods run ${image}`, async () => {
    const found = await client.get(ref);
    const { status = {}, metadata } = found as unknown as Deployment;
    const { items } = await client.list({ ...resources.pods, namespace: 'd' });
    const progressing = status.conditions?.find(({ type }) => type === 'Progressing');
    const isDone =
      status.observedGeneration === metadata?.generation &&
      status.updatedReplicas === replicas &&
      status.availableReplicas === replicas &&
      progressing?.reason === 'NewReplicaSetAvailable';
    return isDone && items.length === replicas && items.every((pod) => imageOf(pod) === image) && found;
  });
}

function imageOf(pod: ApiObject): string {
  const { containers = [] } = pod.spec as { readonly containers?: readonly { readonly image: string }[] };
  return containers[0]?.image ?? '';
}

function withImage(image: string): object {
  return { spec: { template: { spec: { containers: [{ name: 'c', image }] } } } };
}

t.test('a Deployment creates its pods, and replaces them within the limits of its strategy', async (t) => {
  const { client, faults, warnings } = await openTest(t);
  const seen = { least: Infinity, most: 0 };
  let isRunning = false;
  runFakeNodes(t, client, {
    onPods: (pods) => {
      if (!isRunning) return;
      seen.least = Math.min(seen.least, pods.filter(isReady).length);
      seen.most = Math.max(seen.most, pods.length);
    },
  });
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } };
  await client.create(resources.deployments, deployment(4, { strategy }));
  const first = await rolledOut(client, 'web:1', 4);
  t.has(first.metadata.annotations, { 'deployment.kubernetes.io/revision': '1' });
  t.has(first.status, {
    replicas: 4,
    readyReplicas: 4,
    conditions: [
      { type: 'Available', status: 'True', reason: 'MinimumReplicasAvailable' },
      { type: 'Progressing' },
    ],
  });
  isRunning = true;
  await client.patch(ref, { kind: 'strategic', body: withImage('web:2') });
  await rolledOut(client, 'web:2', 4);
  isRunning = false;
  t.ok(seen.least >= 3, `at least 3 pods were always ready: ${seen.least}`);
  t.ok(seen.most <= 5, `there were never more than 5 pods: ${seen.most}`);
  const { items } = await client.list({ ...resources.replicaSets, namespace: 'd' });
  t.same(items.map((set) => numberAt(set, 'spec', 'replicas')).sort(), [0, 4]);

  // `kubectl rollout undo` writes the template of the old ReplicaSet.
  await client.patch(ref, { kind: 'strategic', body: withImage('web:1') });
  const undone = await rolledOut(client, 'web:1', 4);
  t.has(undone.metadata.annotations, { 'deployment.kubernetes.io/revision': '3' });
  const sets = await client.list({ ...resources.replicaSets, namespace: 'd' });
  t.equal(sets.items.length, 2, 'the old ReplicaSet is used again');
  const current = sets.items.find((set) => numberAt(set, 'spec', 'replicas') === 4);
  t.has(current?.metadata.annotations, {
    'deployment.kubernetes.io/revision': '3',
    'deployment.kubernetes.io/revision-history': '1',
  });
  const events = await client.list({ ...resources.events, namespace: 'd' });
  const messages = events.items.map((event) => stringAt(event, 'message'));
  t.ok(
    messages.some((text) => /^Scaled up replica set web-\w{10} from 0 to 4$/.test(text)),
    messages.join(),
  );
  t.ok(messages.some((text) => /^Created pod: web-\w{10}-\w{5}$/.test(text)));
  t.same([warnings(), faults], [[], []]);
});
