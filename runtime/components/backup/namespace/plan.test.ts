import t from 'tap';
import { joinManifests, type SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { localClass } from '../../../kubernetes/controllers/volumes/local-class.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import { writerOf } from '../../manifests/testing/releases.ts';
import { describeObjects, findRival } from './describe-plan.ts';
import type { Observed } from './observe.ts';
import { newClaim, planClaims } from './plan-claims.ts';
import { planObjects } from './plan-objects.ts';
import type { Progress } from './progress.ts';
import { findOutdatedPods } from './restore-namespace.ts';
import { objectKey } from './saved-objects.ts';

function objectOf(type: string, name: string, more: object = {}, metadata: object = {}): ApiObject {
  const [kind = '', apiVersion = 'v1'] = type.split(' ');
  return { kind, apiVersion, metadata: { name, namespace: 'shop', uid: name, ...metadata }, ...more };
}

function siteWith(present: readonly ApiObject[], more: Partial<Observed> = {}): Observed {
  const none = new Set<string>();
  const byKey = new Map(present.map((one) => [objectKey(one), one]));
  return {
    present: byKey,
    services: [],
    owned: none,
    lists: none,
    orders: none,
    classes: [localClass],
    served: [],
    ...more,
  };
}

const actionsOf = (saved: readonly ApiObject[], site = siteWith([]), mayReplace = true) =>
  planObjects(saved, site, mayReplace).map(({ action, saved }) => `${action} ${saved.metadata.name}`);
const controlled = { ownerReferences: [{ kind: 'Till', name: 'till', controller: true }] };

t.test('settings come before operators’ objects, workloads and quotas', async (t) => {
  const saved = [
    objectOf('ResourceQuota', 'quota'),
    objectOf('Deployment apps/v1', 'web'),
    objectOf('Service serving.knative.dev/v1', 'custom'),
    objectOf('Ingress networking.k8s.io/v1', 'route'),
    objectOf('Secret', 'password', {}, controlled),
  ];
  t.strictSame(
    actionsOf(saved),
    ['password', 'route', 'custom', 'web', 'quota'].map((name) => `create ${name}`),
  );
  t.strictSame(planObjects(saved, siteWith([]), true)[0]?.body.metadata, {
    name: 'password',
    namespace: 'shop',
  });
});

t.test('what controllers make again, what has ended, and Jobs stay out', async (t) => {
  const saved = [
    objectOf('Pod', 'owned', {}, controlled),
    objectOf('Pod', 'ended', { status: { phase: 'Succeeded' } }),
    objectOf('ConfigMap', 'deleted', {}, { deletionTimestamp: 'then' }),
    objectOf('ConfigMap', 'kube-root-ca.crt'),
    objectOf('Event', 'event'),
    objectOf('Service', 'web', { spec: { selector: { app: 'web' } } }),
    objectOf('Endpoints', 'web'),
    objectOf('Endpoints', 'printer'),
    objectOf('Job batch/v1', 'migrate'),
  ];
  t.strictSame(actionsOf(saved), ['create printer', 'job migrate', 'create web']);
});

t.test('only an object that differs is replaced', async (t) => {
  const service = (clusterIP: string, port: number) =>
    objectOf('Service', 'web', { spec: { clusterIP, ports: [{ port }] }, status: { port } });
  const saved = [service('10.0.0.1', 80)];
  t.strictSame(actionsOf(saved, siteWith([service('10.0.0.2', 80)])), ['keep web']);
  const changed = siteWith([service('10.0.0.2', 81)]);
  t.strictSame(planObjects(saved, changed, true)[0]?.body.spec, { ports: [{ port: 80 }] });
  t.strictSame(actionsOf(saved, changed, false), ['keep web']);
});

t.test('the manifests keep their objects, but get the values of their Secrets back', async (t) => {
  const ofList = { labels: { [partOfLabel]: 'list' } };
  const secret = (data: object) => objectOf('Secret', 'db', { data }, ofList);
  const saved = [
    secret({ password: 'old' }),
    ...['web', 'renamed'].map((name) => objectOf('Deployment apps/v1', name, {}, ofList)),
  ];
  const site = siteWith([secret({ password: 'new', added: 'a' })], {
    owned: new Set(['Secret shop/db', 'Deployment.apps shop/web']),
    lists: new Set(['list']),
  });
  t.strictSame(actionsOf(saved, site), ['replace db', 'manifests web', 'dropped renamed']);
  t.strictSame(planObjects(saved, site, true)[0]?.body.data, { password: 'old', added: 'a' });
  t.strictSame(
    actionsOf(saved),
    ['create db', 'create web', 'create renamed'],
    'on a site without that list',
  );
});

t.test('a workload is not created beside its successor on the same claim', async (t) => {
  const writer = (name: string, replicas = 1) =>
    objectOf('Deployment apps/v1', name, { spec: { replicas, ...writerOf(name, 'db') } });
  const rivalOn = (site: Observed) =>
    findRival({ objects: planObjects([writer('old')], site, true), claims: [] }, site);
  t.match(rivalOn(siteWith([writer('new')])), /Deployment new and the backup’s Deployment old.*shop\/data/);
  t.equal(rivalOn(siteWith([writer('new', 0)])), null);
});

const claimOf = (volumeName: string, annotations: object = {}) =>
  objectOf(
    'PersistentVolumeClaim',
    'data',
    { spec: { volumeName, storageClassName: 'gone' } },
    { annotations },
  );
const withFiles = joinManifests([{ volumes: [{ uid: 'data', bytes: 1 } as SavedVolume] }]);
const saved = { objects: [claimOf('saved', { 'meta.helm.sh/release-name': 'shop' })], volumes: [] };

t.test('a repeated restore fills the claims that are left, and no other', async (t) => {
  const begun: Progress = {
    namespace: 'shop',
    backup: '',
    isConfirmed: true,
    volumes: [{ claim: 'data', volume: 'old' }],
    overwritten: [],
  };
  const actionOf = (present: ApiObject, progress: Progress | null = begun) =>
    planClaims(saved, withFiles, {
      ...siteWith([present], { orders: new Set(['namespace-2']) }),
      progress,
    })[0]?.action;
  const rebound = { 'trivet/rebound': 'restore' };
  t.equal(actionOf(claimOf('', { 'trivet/restore': 'namespace-1' })), 'fill');
  t.equal(actionOf(claimOf('new', { 'trivet/restore': 'namespace-2' })), 'await');
  t.equal(actionOf(claimOf('new', rebound)), 'done');
  t.equal(actionOf(claimOf('old', rebound)), 'replace');
  t.equal(actionOf(claimOf('old', rebound), { ...begun, overwritten: ['data'] }), 'done');
  t.equal(actionOf(claimOf('empty')), 'replace', 'a StatefulSet has made it');
  t.equal(actionOf(claimOf('new', rebound), null), 'replace', 'a new restore');
});

t.test('a claim that had files never comes back empty without a mark that holds its pods', async (t) => {
  const create = (kind: 'empty' | 'failed' | null, volumes: ApiObject[] = []) => {
    const manifest =
      kind &&
      joinManifests([{ leftOut: [{ namespace: 'shop', name: 'data', uid: 'data', kind, reason: '' }] }]);
    return newClaim(
      planClaims({ ...saved, volumes }, manifest, { ...siteWith([]), progress: null })[0]!,
      [localClass],
      '1',
    );
  };
  for (const kind of ['failed', null] as const)
    t.has(create(kind), {
      metadata: { annotations: { 'trivet/restore': 'namespace-1', 'meta.helm.sh/release-name': 'shop' } },
      spec: { storageClassName: 'local' },
    });
  t.strictSame(create('empty').metadata.annotations, { 'meta.helm.sh/release-name': 'shop' });
  t.has(create(null, [objectOf('PersistentVolume', 'saved')]).spec as object, { volumeName: 'saved' });
});

t.test('pods that have read a replaced password restart, if something replaces them', async (t) => {
  const secret = (name: string, value: string, metadata = {}) =>
    objectOf('Secret', name, { data: { value } }, metadata);
  const saved = [secret('password', 'b2xk'), secret('token', 'b2xk', { labels: { a: 'b' } })];
  const steps = planObjects(saved, siteWith([secret('password', 'bmV3'), secret('token', 'b2xk')]), true);
  const podOf = (name: string, source: string, owner?: string, phase = 'Running') => {
    const spec = { containers: [{ envFrom: [{ secretRef: { name: source } }] }] };
    const ownerReferences = owner ? [{ kind: owner, name, controller: true }] : [];
    return objectOf('Pod', name, { spec, status: { phase } }, { ownerReferences });
  };
  const pods = [
    podOf('api', 'password', 'ReplicaSet'),
    podOf('bare', 'password'),
    podOf('migration', 'password', 'Job'),
    podOf('ended', 'password', 'Job', 'Succeeded'),
    podOf('same-values', 'token', 'ReplicaSet'),
  ];
  t.strictSame(
    findOutdatedPods(steps, pods).map(({ name, restarts }) => `${name} ${restarts}`),
    ['api true', 'bare false', 'migration false'],
  );
});

const rbac = 'rbac.authorization.k8s.io/v1';
const bindingOf = (name: string, role: string, kind: string, subject: string) =>
  objectOf(`RoleBinding ${rbac}`, name, {
    roleRef: { kind: 'Role', name: role },
    subjects: [{ kind, name: subject }],
  });
const levelled = (level: string, labels = {}) =>
  objectOf(
    'Namespace',
    'shop',
    {},
    { namespace: undefined, labels: { 'pod-security.kubernetes.io/enforce': level, ...labels } },
  );
const tokenOf = (account: string) =>
  objectOf(
    'Secret',
    `${account}-token`,
    { type: 'kubernetes.io/service-account-token' },
    { annotations: { 'kubernetes.io/service-account.name': account } },
  );
const savedAccess = [
  levelled('privileged', { team: 'old' }),
  objectOf('ServiceAccount', 'ci'),
  tokenOf('ci'),
  objectOf(`Role ${rbac}`, 'deploy'),
  bindingOf('contractor', 'admin', 'User', 'eve'),
  bindingOf('robot', 'deploy', 'ServiceAccount', 'ci'),
  bindingOf('staff', 'deploy', 'Group', 'everybody'),
  objectOf('NetworkPolicy networking.k8s.io/v1', 'allow'),
  objectOf('ResourceQuota', 'quota', { spec: { hard: { pods: '99' } } }),
];
const tightened = siteWith([
  levelled('restricted'),
  objectOf('ServiceAccount', 'ci'),
  bindingOf('staff', 'deploy', 'Group', 'few'),
  objectOf('NetworkPolicy networking.k8s.io/v1', 'deny'),
  objectOf('ResourceQuota', 'quota', { spec: { hard: { pods: '3' } } }),
]);
const writtenBy = (steps: ReturnType<typeof planObjects>) =>
  steps
    .filter(({ action }) => ['create', 'replace'].includes(action))
    .map(({ saved }) => saved.metadata.name)
    .sort();
const accessLines = (objects: ReturnType<typeof planObjects>) =>
  describeObjects({ objects, claims: [] }, tightened).flatMap(({ topic, text }) =>
    topic === 'access' ? text : [],
  );

t.test('withdrawn rights stay withdrawn, and the plan names each one', async (t) => {
  const steps = planObjects(savedAccess, tightened, true);
  t.strictSame(writtenBy(steps), ['shop']);
  t.strictSame(steps[0]?.body.metadata.labels, {
    team: 'old',
    'pod-security.kubernetes.io/enforce': 'restricted',
  });
  const lines = accessLines(steps);
  t.equal(lines.length, 8);
  t.match(lines[0], /keeps .*=restricted; the backup has .*=privileged/);
  t.match(lines.join('\n'), /contractor \(admin for User eve\) of the backup is left out/);
});

t.test('on request, the backup’s access comes back, and the plan names each change', async (t) => {
  const steps = planObjects(savedAccess, tightened, true, { isRestored: true, begun: [] });
  t.equal(writtenBy(steps).length, 8);
  const text = accessLines(steps).join('\n');
  t.match(text, /gets .*=privileged, in place of .*=restricted/);
  t.match(text, /staff \(deploy for Group everybody\) replaces the present one \(deploy for Group few\)/);
});

t.test('a deleted namespace gets the rights of its programs back, but not those of people', async (t) => {
  const first = planObjects(savedAccess, siteWith([]), true);
  t.strictSame(writtenBy(first), ['allow', 'ci', 'ci-token', 'deploy', 'quota', 'robot', 'shop']);
  const begun = first.filter(({ action }) => action === 'create').map(({ saved }) => objectKey(saved));
  const resumed = planObjects(savedAccess, siteWith(savedAccess.slice(0, 2)), true, {
    isRestored: false,
    begun,
  });
  t.strictSame(writtenBy(resumed), ['allow', 'ci-token', 'deploy', 'quota', 'robot']);
});
