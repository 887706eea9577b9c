import t from 'tap';
import { planImage } from '../../plan/plan.ts';
import { formatResolvedRecipe } from '../../recipe/resolve.ts';
import { openProject } from '../testing/open-project.ts';
import { findPrevious, readPrevious } from './read-previous.ts';

t.setTimeout(600_000);
const { at, write, resolve, cache, environment } = openProject(t);
const access = { cache, environment, offline: true };

const object = (apiVersion: string, kind: string, more: object = {}, annotations = {}, name = 'a') => ({
  apiVersion,
  kind,
  metadata: { name, annotations },
  ...more,
});
const podOf = (image = 'trivet.local/pause:1') => ({ containers: [{ name: 'a', image }] });
const workload = (kind: string, more: object = {}, app = 'a', annotations = {}) =>
  object(
    'apps/v1',
    kind,
    {
      spec: {
        selector: { matchLabels: { app } },
        template: { metadata: { labels: { app } }, spec: podOf() },
        ...more,
      },
    },
    annotations,
  );
const claim = (storage: string, more = {}, annotations = {}, name = 'a') =>
  object(
    'v1',
    'PersistentVolumeClaim',
    { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } }, ...more } },
    annotations,
    name,
  );
const set = (size: string, replicas = 1) =>
  workload('StatefulSet', { replicas, volumeClaimTemplates: [claim(size)] });
const service = (more = {}) => object('v1', 'Service', { spec: { ports: [{ port: 80 }], ...more } });
const job = (hostname: string, annotations = {}) =>
  object(
    'batch/v1',
    'Job',
    { spec: { template: { spec: { ...podOf(), hostname, restartPolicy: 'Never' } } } },
    annotations,
  );
const sealed = (a: string, annotations = {}) =>
  object('v1', 'Secret', { immutable: true, stringData: { a } }, annotations);
const chart = { 'trivet/release': 'default/a' };
const hook = { ...chart, 'helm.sh/hook': 'pre-install,pre-upgrade' };
const rule = { rule: 'self == oldSelf', message: 'is fixed' };
const openAPIV3Schema = {
  type: 'object',
  properties: { size: { type: 'integer', 'x-kubernetes-validations': [rule] } },
};
const definition = (scope = 'Namespaced') =>
  object(
    'apiextensions.k8s.io/v1',
    'CustomResourceDefinition',
    {
      spec: {
        group: 'a.test',
        scope,
        names: { kind: 'Thing', plural: 'things' },
        versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
      },
    },
    {},
    'things.a.test',
  );
const thing = (size: number) => object('a.test/v1', 'Thing', { size });

type Objects = readonly ReturnType<typeof object>[];

function update(objects: Objects, next: Objects, isNamed = true) {
  write({ 'm.json': next.map((one) => JSON.stringify(one)).join('\n') });
  const rules = next.some(({ kind }) => kind === 'Job') ? '\nrelease: { undo: safe }' : '';
  return resolve(`manifests: [m.json]\nstrict: true\naddons: [storage]${rules}`, {
    previous: { file: 'old.yaml', objects, isNamed },
  });
}

await t.test('names each field that cannot change', async (t) => {
  const cases: readonly (readonly [Objects, Objects, RegExp])[] = [
    [
      [set('1Gi')],
      [set('2Gi', 2)],
      /^(?!.*replicas).*m\.json, line 1: StatefulSet a: spec\.volumeClaimTemplates\[0\]\.spec\.resources\.requests\.storage: sites with old\.yaml refuse .*empty PVCs/s,
    ],
    [
      [workload('Deployment')],
      [workload('Deployment', {}, 'b')],
      /spec\.selector: .*change: field is immutable.*new name/,
    ],
    [[service()], [service({ clusterIP: 'None' })], /spec\.clusterIP/],
    [[claim('1Gi', { storageClassName: 'local' })], [claim('1Gi')], /spec\.storageClassName/],
    [[sealed('PRIVATE1')], [sealed('PRIVATE2')], /^(?!.*PRIVATE).*Secret a: data/s],
    [[thing(1), definition()], [thing(2), definition()], /Thing a: size: .*is fixed/],
    [[definition()], [definition('Cluster')], /spec\.scope/],
  ];
  for (const [first, second, message] of cases)
    await t.rejects(update(first, second), { code: 'recipe', message });
});

await t.test('accepts what the cluster replaces or adapts', async (t) => {
  const cases: readonly (readonly [Objects, Objects])[] = [
    [
      [job('a'), claim('1Gi'), set('1Gi'), service()],
      [job('b'), claim('2Gi'), set('1024Mi', 3), service({ type: 'NodePort' })],
    ],
    [
      [claim('2Gi'), workload('Deployment'), service({ type: 'NodePort' })],
      [claim('1Gi'), workload('Deployment', { strategy: { type: 'Recreate' } }), service()],
    ],
    [
      [sealed('a', hook), job('a', hook)],
      [sealed('b', hook), job('b', hook)],
    ],
  ];
  for (const [first, second] of cases) t.strictSame((await update(first, second)).warnings, []);
});

await t.test('only warns if the refusal is uncertain, or nobody has named the version', async (t) => {
  const hooked = await update(
    [workload('Deployment')],
    [workload('Deployment', {}, 'b', chart), job('a', hook)],
  );
  t.match(hooked.warnings, [/unless a hook such as a deletes/]);
  t.match((await update([claim('1Gi')], [claim('1Gi', { storageClassName: 'replicated' })])).warnings, [
    /their default/,
  ]);
  t.match((await update([set('1Gi')], [set('2Gi')], false)).warnings, [/refuse this change/]);
});

await t.test('refuses a renamed StatefulSet, which would start empty', async (t) => {
  const renamed = { ...set('1Gi'), metadata: { name: 'b', annotations: {} } };
  await t.rejects(
    update([set('1Gi')], [renamed]),
    /m\.json, line 1: .* empty \w+ default.a-b-0.*a-a-0" to .*ignore/,
  );
});

await t.test('lists what is deleted, and what stays', async (t) => {
  const first = [
    set('1Gi'),
    claim('1Gi'),
    claim('1Gi', {}, { 'trivet/prune': 'true' }, 'b'),
    sealed('a', { 'helm.sh/resource-policy': 'keep' }),
    job('a', { ...hook, 'helm.sh/hook-delete-policy': 'hook-succeeded' }),
    thing(1),
  ];
  t.strictSame((await update(first, [service()])).removals, {
    previous: 'old.yaml',
    deleted: [
      { object: 'PersistentVolumeClaim default/b', note: 'WITH ITS DATA' },
      { object: 'StatefulSet.apps default/a', note: 'its PVCs stay' },
      { object: 'Thing.a.test default/a', note: '' },
    ],
    kept: [
      { object: 'PersistentVolumeClaim default/a', note: 'with its data' },
      { object: 'Secret default/a', note: '' },
    ],
  });
});

await t.test('follows the forms for upgrades, kept objects and released ones', async (t) => {
  const patch = JSON.stringify({ stringData: { a: 'b' } });
  await t.rejects(
    update([sealed('a', chart)], [sealed('a', { ...chart, 'trivet/at-upgrade': patch })]),
    /Secret a: data/,
  );
  t.strictSame((await update([sealed('a')], [sealed('b', { 'trivet/keep': '*' })])).warnings, []);
  const seed = job('a', { ...chart, 'trivet/only-at': 'install' });
  const record = object('v1', 'ConfigMap', {
    metadata: { name: 'a', labels: { 'trivet/released-objects': 'true' } },
    data: { objects: 'Secret default/a' },
  });
  t.has((await update([seed, sealed('a')], [seed, record])).removals, {
    deleted: [{ object: 'Job.batch default/a' }],
    kept: [{ object: 'Secret default/a' }],
  });
});

await t.test('reads a recipe, an image’s recipe, or the last build in a directory', async (t) => {
  const resolved = await update([], [service()]);
  const text = formatResolvedRecipe(resolved, planImage(resolved, '1'));
  for (const name of ['r-1.9', 'r-1.10', 'r-2', 'r-3', 'r-other-1.11'])
    write({ [`out/trivet-${name}.recipe.yaml`]: text });
  write({ 'old.yaml': 'extends: r.yaml\nimages: [{ name: a, archive: gone.tar }]' });
  for (const name of ['old.yaml', 'out/trivet-r-2.raw.zst'])
    t.strictSame((await readPrevious(at(name), access)).objects, [service()]);
  const find = (version: string) =>
    findPrevious(at('out'), { name: 'r', version }, { ...access, warn: (text) => t.fail(text) });
  t.has(await find('2'), { file: at('out/trivet-r-1.10.recipe.yaml'), isNamed: false });
  t.equal(await find('1'), undefined);
  await t.rejects(readPrevious(at('none.yaml'), access), /^--previous: .*no such file/);
});
