import t from 'tap';
import { warnOfOwnedObjects } from './owned-objects.ts';
import type { Asked } from './plugin.ts';
import { ask, jane, readsOf } from './testing/ask.ts';

const all = {
  'f:spec': { 'f:replicas': {}, 'f:containers': { 'k:{"name":"a"}': { '.': {}, 'f:image': {} } } },
};
const withoutImage = { 'f:spec': { 'f:replicas': {}, 'f:containers': { 'k:{"name":"a"}': {} } } };
const owned = (fieldsV1: object, manager = 'trivet-manifests', keep = '') =>
  ({ metadata: { managedFields: [{ manager, fieldsV1 }], annotations: { 'trivet/keep': keep } } }) as never;

async function warningsOf(
  object: object | null,
  more: Partial<Asked>,
  path = 'deployments.apps',
): Promise<string> {
  const warnings: string[] = [];
  const asked = ask(path, object, {
    operation: object ? 'UPDATE' : 'DELETE',
    warn: (one) => warnings.push(one),
    ...more,
  });
  await warnOfOwnedObjects(readsOf({ 'deployments d/x': owned(all) })).validate?.(asked);
  return warnings.join();
}

t.test('a user is told who owns an object, and how to change it for good', async (t) => {
  t.match(
    await warningsOf(owned(withoutImage), { old: owned(all) }),
    /belongs to the recipe.*change the recipe/,
  );
  t.match(await warningsOf(null, { old: owned(all, 'trivet-fleet-manifests') }), 'trivet fleet apply');
  t.match(await warningsOf(null, { old: owned(all, 'trivet-manifests-git') }), 'source of manifests "git"');
  const old = { spec: { replicas: 1 } } as never;
  t.match(await warningsOf({ spec: { replicas: 0 } }, { old }, 'deployments.apps/scale'), 'the recipe');
});

t.test('a change that stays gets no warning', async (t) => {
  t.equal(await warningsOf(owned(all), { old: owned(all) }), '', 'a field that the manifests do not set');
  t.equal(await warningsOf(null, { old: owned(all, 'kubectl') }), '');
  t.equal(await warningsOf(null, { old: owned(all) }, 'jobs.batch'), '');
  t.equal(await warningsOf(null, { old: owned(all), user: { ...jane, name: 'system:apiserver' } }), '');
  for (const keep of ['*', 'data.a, spec.containers.a.image'])
    t.equal(await warningsOf(owned(withoutImage), { old: owned(all, undefined, keep) }), '', keep);
});
