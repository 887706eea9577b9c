/** Tests the controllers of workloads with bad input and failures. These are not conformance tests. */
import t from 'tap';
import { missingImage } from '../testing/fake-nodes.ts';
import { labels, pod } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import { typedClient } from '../testing/typed-client.ts';
import {
  conditionOf,
  controllerOf,
  holdsFor,
  imageOf,
  isReady,
  job,
  nameOf,
  setImage,
  untilReady,
  workload,
} from '../testing/workload-steps.ts';

const { test, cluster } = await openWorkloads(t);

/** Creates four workloads, and waits until each has an event that explains why it has no pods. */
async function createRefused(api: Clients, reason: RegExp): Promise<void> {
  await api.deployments.create(workload('web', { replicas: 1 }));
  await api.statefulSets.create(workload('ss', { replicas: 1, serviceName: 's' }));
  await api.daemonSets.create(workload('ds'));
  await api.jobs.create(job('j', ['run']));
  for (const kind of ['ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job'])
    await api.events.untilList((all) =>
      all.some(
        (one) =>
          one.involvedObject.kind === kind && one.reason === 'FailedCreate' && reason.test(one.message),
      ),
    );
  await api.deployments.until('web', (one) => reason.test(conditionOf(one, 'ReplicaFailure').message));
}

await test('workloads explain that a quota refuses their pods, and continue once the quota is removed', async (_, api) => {
  await api.quotas.create({ metadata: { name: 'none' }, spec: { hard: { pods: '0' } } });
  await api.quotas.until('none', ({ status }) => status.used.pods === '0');
  await createRefused(api, /exceeded quota: none/);
  await api.quotas.remove('none');
  await untilReady(api.pods, 7);
  await api.deployments.until('web', (one) => !conditionOf(one, 'ReplicaFailure'));
});

await test('workloads explain that a webhook refuses their pods, and continue once the webhook is removed', async (_, api) => {
  const hooks = typedClient(cluster, '', 'admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration');
  const webhook = {
    name: 'missing.example.com',
    clientConfig: { service: { namespace: api.namespace, name: 'missing' } },
    rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }],
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': api.namespace } },
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  await hooks.create({ metadata: { name: 'refusing' }, webhooks: [webhook] });
  await createRefused(api, /failed calling webhook "missing.example.com"/);
  await hooks.remove('refusing');
  await untilReady(api.pods, 7);
});

await test('workloads with the same selector leave each other’s pods alone', async (t, api) => {
  const watch = await api.pods.follow();
  for (const name of ['a', 'b']) await api.deployments.create(workload(name, { replicas: 2 }));
  await api.replicaSets.create(workload('rs', { replicas: 2 }, { image: 'second' }));
  await api.statefulSets.create(workload('ss', { replicas: 2, serviceName: 's' }));
  await api.daemonSets.create(workload('ds'));
  // A Deployment adopts the ReplicaSet without an owner, and scales it down as an old revision.
  await api.replicaSets.until('rs', (set) => controllerOf(set) && set.spec.replicas === 0);
  await untilReady(api.pods, 9);
  const { length } = watch.events.filter(({ type }) => type !== 'MODIFIED');
  t.ok(
    await holdsFor(5, async () => watch.events.filter(({ type }) => type !== 'MODIFIED').length === length),
  );
});

await test('an update that never becomes ready keeps the old pods, and reports the failure in a condition', async (t, {
  deployments,
  pods,
}) => {
  await deployments.create(workload('web', { replicas: 2, progressDeadlineSeconds: 3 }));
  await untilReady(pods, 2);
  await setImage(deployments, 'web', missingImage);
  await deployments.until(
    'web',
    (one) =>
      imageOf(one) === missingImage && conditionOf(one, 'Progressing').reason === 'ProgressDeadlineExceeded',
  );
  t.same((await pods.list()).filter(isReady).map(imageOf), ['first', 'first']);
});

await test('no pod is left behind if a workload is deleted while its pods are being created', async (t, {
  deployments,
  jobs,
  pods,
}) => {
  for (const propagationPolicy of ['Background', 'Foreground']) {
    await deployments.create(workload('web', { replicas: 100 }));
    await jobs.create(job('j', ['run'], { parallelism: 100, completions: 100 }));
    await pods.untilList((all) => all.length > 5);
    await deployments.remove('web', { propagationPolicy });
    await jobs.remove('j', { propagationPolicy });
    await deployments.untilGone('web');
    await jobs.untilGone('j');
    await pods.untilList((all) => all.length === 0);
  }
  t.ok(await holdsFor(3, async () => (await pods.list()).length === 0));
});

await test('a disruption budget reads the scale of the custom resource that owns its pods', async (t, {
  of,
  budgets,
  pods,
}) => {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const subresources = { scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' } };
  const definitions = typedClient(cluster, '', 'apiextensions.k8s.io/v1', 'CustomResourceDefinition');
  const versions = [{ name: 'v1', served: true, storage: true, schema, subresources }];
  const spec = {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'herds', kind: 'Herd' },
    versions,
  };
  await definitions.create({ metadata: { name: 'herds.example.com' }, spec });
  const herds = of('example.com/v1', 'Herd');
  await herds.untilList(() => true);
  const { uid } = (await herds.create({ metadata: { name: 'h' }, spec: { size: 3 } })).metadata;
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Herd', name: 'h', uid, controller: true }];
  for (const name of ['a', 'b']) await pods.create(pod(name, {}, {}, { labels, ownerReferences }));
  await budgets.create({
    metadata: { name: 'b' },
    spec: { maxUnavailable: 2, selector: { matchLabels: labels } },
  });
  const { status } = await budgets.until('b', (one) => one.status.currentHealthy === 2);
  t.match(status, { expectedPods: 3, desiredHealthy: 1, disruptionsAllowed: 1 });
});

await test('a ReplicaSet with 5,000 failed pods keeps its replicas running', async (t, {
  replicaSets,
  pods,
}) => {
  const { uid } = (await replicaSets.create(workload('rs', { replicas: 2 }))).metadata;
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'rs', uid, controller: true }];
  const addFailed = async (name: string): Promise<void> => {
    await pods.create(pod(name, {}, { schedulerName: 'none' }));
    await pods.patch(`${name}/status`, { status: { phase: 'Failed' } });
    await pods.patch(name, { metadata: { labels: { ...labels, failed: 'yes' }, ownerReferences } });
  };
  for (let done = 0; done < 5_000; done += 50)
    await Promise.all(Array.from({ length: 50 }, (_, index) => addFailed(`failed-${done + index}`)));
  const running = (all: readonly Json[]): boolean => all.length === 2 && all.every(isReady);
  const [first] = await pods.untilList(running, '!failed');
  await pods.remove(nameOf(first));
  await pods.untilList(running, '!failed');
  await replicaSets.until('rs', ({ status }) => status.replicas === 2 && status.availableReplicas === 2);
  t.ok(await pods.find('failed-0'), 'failed pods are kept, so that their logs can be read');
});
