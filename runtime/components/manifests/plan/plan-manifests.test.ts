import t from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { fc } from '../../../testing/fast-check.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import { formatKey, parseKey } from '../objects/object-key.ts';
import { type DroppedObject, planManifests, pruneAnnotation, type WantedObject } from './plan-manifests.ts';

const kinds = [
  'Namespace',
  'ConfigMap',
  'PersistentVolumeClaim',
  'Deployment',
  'ValidatingWebhookConfiguration',
];

interface Traits {
  readonly kind: string;
  readonly isServed: boolean;
  readonly isThere: boolean;
  readonly isOwn: boolean;
  readonly isDisposable: boolean;
  readonly isInUse: boolean;
  readonly appliedVersion: string | null;
}

const traits: fc.Arbitrary<Traits> = fc.record({
  kind: fc.constantFrom(...kinds),
  isServed: fc.boolean(),
  isThere: fc.boolean(),
  isOwn: fc.boolean(),
  isDisposable: fc.boolean(),
  isInUse: fc.boolean(),
  appliedVersion: fc.constantFrom(null, '7', '8'),
});

function objectOf(
  { kind, isServed, isThere, isOwn, isDisposable, isInUse, appliedVersion }: Traits,
  name: string,
) {
  const manifest: ApiObject = { apiVersion: 'v1', kind, metadata: { name } };
  const metadata = {
    name,
    uid: name,
    resourceVersion: '7',
    labels: isOwn ? { [partOfLabel]: 'set' } : {},
    annotations: { [pruneAnnotation]: String(isDisposable) },
  };
  const place = isServed ? { group: '', version: 'v1', resource: kind, namespace: '', name } : null;
  const live: ApiObject | null = isServed && isThere ? { ...manifest, metadata } : null;
  const key = formatKey({ group: '', kind, namespace: '', name });
  return { key, manifest, place, live, isInUse, appliedVersion } satisfies WantedObject & DroppedObject;
}

t.test(
  'planManifests never deletes user data or objects that it did not create, and deletes nothing if the list is empty',
  async () => {
    const lists = fc.array(traits, { maxLength: 8 });
    await fc.assert(
      fc.property(lists, lists, (first, second) => {
        const wanted = first.map((one, index) => objectOf(one, `w${index}`));
        const left = second.map((one, index) => ({ ...objectOf(one, `l${index}`), traits: one }));
        const plan = planManifests('set', wanted, left);
        const removed = new Set(plan.removals.map(({ key }) => key));
        for (const { key, traits } of left) {
          const { kind, isServed, isThere, isOwn, isDisposable, isInUse } = traits;
          const isData = ['Namespace', 'PersistentVolumeClaim'].includes(kind) && !isDisposable;
          const mayGo = wanted.length > 0 && isServed && isThere && isOwn && !isData && !isInUse;
          if (removed.has(key) !== mayGo) return false;
        }
        // The inventory records an object as long as it exists, so that a later step can delete it.
        const isListed = [...removed].every((key) => plan.keys.includes(key));
        const changed = wanted.filter(({ place, live, appliedVersion }) => {
          return place !== null && (live === null || appliedVersion !== '7');
        });
        return isListed && plan.applies.length === changed.length;
      }),
    );
  },
);

t.test('planManifests applies definitions and namespaces first, and webhooks last', async (t) => {
  const all = { isServed: true, isThere: false, isOwn: false, isDisposable: false, isInUse: false };
  const objects = kinds.toReversed().map((kind) => objectOf({ ...all, kind, appliedVersion: null }, 'a'));
  const { applies } = planManifests('set', objects, []);
  t.same(
    applies.map(({ key }) => parseKey(key).kind),
    ['Namespace', 'PersistentVolumeClaim', 'ConfigMap', 'Deployment', 'ValidatingWebhookConfiguration'],
  );
});

t.test('planManifests labels new objects, but not objects that somebody else created', async (t) => {
  const served = {
    kind: 'ConfigMap',
    isServed: true,
    isDisposable: false,
    isInUse: false,
    appliedVersion: null,
  };
  const labelsOf = (isThere: boolean, isOwn: boolean) =>
    planManifests('set', [objectOf({ ...served, isThere, isOwn }, 'a')], []).applies[0]?.body.metadata.labels;
  t.same(labelsOf(false, false), { [partOfLabel]: 'set' });
  t.same(labelsOf(true, true), { [partOfLabel]: 'set' });
  t.equal(labelsOf(true, false), undefined);
});

t.test('parseKey reads what formatKey writes', async (t) => {
  for (const [key, name] of [
    ['Deployment.apps shop/web', { group: 'apps', kind: 'Deployment', namespace: 'shop', name: 'web' }],
    [
      'ClusterRole.rbac.authorization.k8s.io a:b',
      { group: 'rbac.authorization.k8s.io', kind: 'ClusterRole', namespace: '', name: 'a:b' },
    ],
    ['Namespace shop', { group: '', kind: 'Namespace', namespace: '', name: 'shop' }],
  ] as const) {
    t.equal(formatKey(name), key);
    t.same(parseKey(key), name);
  }
});

t.test('planManifests keeps an object that its chart wants kept', async (t) => {
  const place = { group: '', version: 'v1', resource: 'secrets', namespace: 'a', name: 'a' };
  const removals = (policy: string): number => {
    const metadata = { labels: { [partOfLabel]: 'set' }, annotations: { 'helm.sh/resource-policy': policy } };
    const live = { apiVersion: 'v1', kind: 'Secret', metadata };
    const other = { key: 'Secret a/b', manifest: live, place, live: null, appliedVersion: null };
    return planManifests('set', [other], [{ key: 'Secret a/a', place, live, isInUse: false }]).removals
      .length;
  };
  t.same([removals('keep'), removals('')], [0, 1]);
});

t.test('a protected Ingress is applied before the open ones, and deleted after them', async (t) => {
  const all = ['a-open', 'protected', 'z-open'].map((name) => {
    const flags = { isServed: true, isThere: true, isOwn: true, isDisposable: false, isInUse: false };
    const annotations: Record<string, string> =
      name === 'protected' ? { 'nginx.ingress.kubernetes.io/auth-type': 'basic' } : {};
    const manifest = {
      apiVersion: 'v1',
      kind: 'Ingress',
      metadata: { name, annotations, labels: { [partOfLabel]: 'set' } },
    };
    return {
      ...objectOf({ kind: 'Ingress', appliedVersion: null, ...flags }, name),
      manifest,
      live: manifest,
    };
  });
  t.equal(planManifests('set', all, []).applies[0]?.place.name, 'protected');
  const { removals } = planManifests('set', [], all, undefined, undefined, undefined, true);
  t.equal(removals.at(-1)?.place.name, 'protected');
});
