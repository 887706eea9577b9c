import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { DeploymentCondition } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { templateHash } from '../workloads/pod-template.ts';
import { type DeploymentAction, type ObservedDeployment, planDeployment } from './plan-deployment.ts';

const nowMilliseconds = Date.UTC(2026, 0, 2);
const now = '2026-01-02T00:00:00Z';
const earlier = '2026-01-01T00:00:00Z';
const labels = { app: 'web' };
const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'd', controller: true };

function template(image: string) {
  return { metadata: { labels }, spec: { containers: [{ name: 'c', image }] } };
}

function deployment(spec: object = {}, conditions: readonly Partial<DeploymentCondition>[] = []): ApiObject {
  return {
    kind: 'Deployment',
    apiVersion: 'apps/v1',
    metadata: { name: 'web', namespace: 'd', uid: 'd', generation: 1, annotations: { team: 'a' } },
    spec: {
      replicas: 2,
      selector: { matchLabels: labels },
      template: template('web:2'),
      progressDeadlineSeconds: 600,
      ...spec,
    },
    status: { conditions },
  };
}

/** A ReplicaSet whose pods are all available. */
function replicaSet(
  version: number,
  replicas: number,
  annotations: object = {},
  available = replicas,
): ApiObject {
  const prefix = 'deployment.kubernetes.io/';
  const own = {
    [`${prefix}revision`]: String(version),
    [`${prefix}desired-replicas`]: '2',
    [`${prefix}max-replicas`]: '3',
  };
  return {
    kind: 'ReplicaSet',
    apiVersion: 'apps/v1',
    metadata: {
      name: `web-${version}`,
      namespace: 'd',
      uid: `s${version}`,
      labels,
      annotations: { team: 'a', ...own, ...annotations },
      ownerReferences: [owner],
    },
    spec: { replicas, template: template(`web:${version}`) },
    status: { replicas, readyReplicas: available, availableReplicas: available },
  };
}

function plan(found: ApiObject, sets: readonly ApiObject[], more: Partial<ObservedDeployment> = {}) {
  return planDeployment({
    deployment: found,
    sets,
    running: new Set(),
    creationError: null,
    nowMilliseconds,
    ...more,
  });
}

/** Describes each change of a ReplicaSet by its name and new size, such as `web-1 2`. */
function sizes(actions: readonly DeploymentAction[]): readonly string[] {
  return actions.flatMap(({ write }) => {
    if (write.kind === 'remove') return [`${write.ref.name} removed`];
    if (write.kind === 'patch' || write.object.kind !== 'ReplicaSet') return [];
    const { replicas } = write.object.spec as { readonly replicas: number };
    return [`${write.kind === 'create' ? 'new' : write.object.metadata.name} ${replicas}`];
  });
}

function conditionOf(actions: readonly DeploymentAction[], type: string): DeploymentCondition | undefined {
  const written = actions.map(({ write }) => ('object' in write ? write.object : null));
  const status = written.find((one) => one?.kind === 'Deployment')?.status;
  const { conditions = [] } = (status ?? {}) as { readonly conditions?: readonly DeploymentCondition[] };
  return conditions.find((one) => one.type === type);
}

t.test('planDeployment moves the pods to the ReplicaSet with the current template', async (t) => {
  const recreated = { strategy: { type: 'Recreate' } };
  const fast = { strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } };
  const done = replicaSet(2, 2);
  for (const [name, spec, sets, more, expected] of [
    ['no ReplicaSet exists', fast, [], {}, ['new 2']],
    ['the template has changed', fast, [replicaSet(1, 2)], {}, ['new 1']],
    ['the new pod is available', fast, [replicaSet(1, 2), replicaSet(2, 1)], {}, ['web-1 1']],
    ['the update is complete', fast, [replicaSet(1, 0), done], {}, []],
    ['the Deployment is paused', { ...fast, paused: true }, [replicaSet(1, 2)], {}, []],
    ['a paused Deployment is scaled up', { paused: true, replicas: 5 }, [replicaSet(1, 2)], {}, ['web-1 5']],
    [
      'the Deployment is scaled up after an update',
      { ...fast, replicas: 5 },
      [replicaSet(1, 0), done],
      {},
      ['web-2 5'],
    ],
    ['the strategy is Recreate', recreated, [replicaSet(1, 2)], {}, ['new 0', 'web-1 0']],
    ['old pods still run', recreated, [replicaSet(1, 0), replicaSet(2, 0)], { running: new Set(['s1']) }, []],
    ['old pods have ended', recreated, [replicaSet(1, 0), replicaSet(2, 0)], {}, ['web-2 2']],
    [
      'there is one old revision too many',
      { ...fast, revisionHistoryLimit: 0 },
      [replicaSet(1, 0), done],
      {},
      ['web-1 removed'],
    ],
  ] as const)
    t.same(sizes(plan(deployment(spec), sets, more)), expected, name);
});

t.test('planDeployment numbers the revisions, also after an undo', async (t) => {
  const prefix = 'deployment.kubernetes.io/';
  const [created] = plan(deployment(), [replicaSet(1, 2)]);
  const annotations = { team: 'a', [`${prefix}revision`]: '2', [`${prefix}desired-replicas`]: '2' };
  t.match(created, { kind: 'create set', write: { object: { metadata: { annotations } } } });
  const [undone] = plan(deployment(), [replicaSet(2, 0), replicaSet(3, 2)]);
  const again = { [`${prefix}revision`]: '4', [`${prefix}revision-history`]: '2' };
  t.match(undone, { write: { object: { metadata: { name: 'web-2', annotations: again } } } });
});

t.test('planDeployment reports the progress of an update', async (t) => {
  const progressing = {
    type: 'Progressing',
    status: 'True',
    reason: 'ReplicaSetUpdated',
    lastUpdateTime: earlier,
  };
  const complete = { ...progressing, reason: 'NewReplicaSetAvailable' };
  const starting = [replicaSet(1, 2), replicaSet(2, 1, {}, 0)];
  const known = (found: ApiObject) => ({
    ...found,
    status: {
      ...(found.status as object),
      replicas: 3,
      updatedReplicas: 1,
      readyReplicas: 2,
      availableReplicas: 2,
    },
  });
  for (const [name, found, sets, more, expected] of [
    ['the update begins', deployment(), [], {}, ['True', 'NewReplicaSetCreated']],
    ['pods were added', deployment({}, [progressing]), starting, {}, ['True', 'ReplicaSetUpdated']],
    [
      'there was no progress before the deadline',
      known(deployment({}, [progressing])),
      starting,
      {},
      ['False', 'ProgressDeadlineExceeded'],
    ],
    [
      'the update is complete',
      deployment({}, [progressing]),
      [replicaSet(2, 2)],
      {},
      ['True', 'NewReplicaSetAvailable'],
    ],
    [
      'a pod fails after the update',
      deployment({}, [complete]),
      [replicaSet(2, 2, {}, 1)],
      {},
      ['True', 'NewReplicaSetAvailable'],
    ],
    [
      'the Deployment is paused',
      deployment({ paused: true }, [progressing]),
      starting,
      {},
      ['Unknown', 'DeploymentPaused'],
    ],
    [
      'the server refuses the ReplicaSet',
      deployment(),
      [],
      { creationError: 'no' },
      ['False', 'ReplicaSetCreateError'],
    ],
  ] as const) {
    const { status, reason } = conditionOf(plan(found, sets, more), 'Progressing') ?? {};
    t.same([status, reason], expected, name);
  }
  const late = conditionOf(plan(known(deployment({}, [progressing])), starting), 'Progressing');
  t.match(late, { message: 'ReplicaSet "web-2" has timed out progressing.', lastTransitionTime: now });
  const available = conditionOf(plan(deployment(), [replicaSet(2, 2, {}, 0)]), 'Available');
  t.match(available, { status: 'False', reason: 'MinimumReplicasUnavailable' });
});

t.test('templateHash does not depend on the order of fields', async (t) => {
  const { metadata, spec } = template('web:1');
  const hash = templateHash({ metadata, spec }, 0);
  t.match(hash, /^[bcdfghjklmnpqrstvwxz2456789]{10}$/);
  t.equal(templateHash({ spec, metadata }, 0), hash);
  t.not(templateHash({ metadata, spec }, 1), hash, 'a collision changes the hash');
});
