import t, { type Test } from 'tap';
import { OutcomeUnknownError } from '../../../datastore/commands-in-flight.ts';
import { type Store, StoreError } from '../../../datastore/store.ts';
import { openSoloStore } from '../../../datastore/testing/solo-store.ts';
import { type ApiObject, decodeFromStore } from '../../api/objects/object-bytes.ts';
import { type ApiError, outdated } from '../../api/status.ts';
import { type ListOptions, planList } from './list-plan.ts';
import { type Decision, ObjectStore, type StoredObject } from './object-store.ts';

async function open(t: Test) {
  const { store } = await openSoloStore(t, t.testdir());
  return { store, objects: new ObjectStore({ store, prefix: '/registry/configmaps/' }) };
}

function configMap(name: string, data: Record<string, string> = {}): ApiObject {
  return { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace: 'd' }, data };
}

const remove = (): Decision => ({ kind: 'delete' });

async function change(objects: ObjectStore, to: (current: ApiObject) => ApiObject) {
  const outcome = await objects.change('d/a', (current) => ({ kind: 'store', object: to(current) }));
  return outcome?.object;
}

function list(objects: ObjectStore, below: string, given: Partial<ListOptions> = {}) {
  const nothing = { resourceVersion: '', resourceVersionMatch: '', continue: '', limit: '' };
  return objects.list(below, planList({ ...nothing, ...given }));
}

function places({ items }: { readonly items: readonly StoredObject[] }): string[] {
  return items.map(({ place }) => place);
}

function read(stored: StoredObject | null): ApiObject | null {
  return stored === null ? null : decodeFromStore(stored.bytes, stored.revision);
}

t.test('an object can be created, read, changed and deleted, but not created twice', async (t) => {
  const { store, objects } = await open(t);
  const created = await objects.create('d/a', configMap('a', { k: '1' }));
  t.ok(created);
  t.equal(await objects.create('d/a', configMap('a')), null);
  t.match(read(await objects.get('d/a')), {
    metadata: { name: /^a$/, resourceVersion: String(created?.revision) },
    data: { k: /^1$/ },
  });
  const changed = await change(objects, (current) => ({ ...current, data: { k: '2' } }));
  t.ok((changed?.revision ?? 0) > (created?.revision ?? 0));
  const same = await objects.change('d/a', (object) => ({ kind: 'store', object }));
  t.equal(same?.kind, 'kept');
  t.equal(
    same?.object.revision,
    changed?.revision,
    'an object that has not changed keeps its resource version',
  );
  const { items } = await store.range({ key: Buffer.from('/registry/configmaps/d/a') });
  t.notMatch(
    Buffer.from(items[0]?.value ?? '').toString(),
    /resourceVersion/,
    'the stored bytes do not contain the resource version',
  );
  const deleted = await objects.change('d/a', remove);
  t.equal(deleted?.kind, 'deleted');
  t.has(read(deleted?.object ?? null), { data: { k: '2' } });
  t.ok((deleted?.object.revision ?? 0) > (changed?.revision ?? 0));
  t.equal(await objects.get('d/a'), null);
  t.equal(
    await objects.change('d/a', () => t.fail('`decide` is called for a missing object') as never),
    null,
  );
});

t.test('`change` calls `decide` again after a simultaneous change, so that no change is lost', async (t) => {
  const { objects } = await open(t);
  await objects.create('d/a', configMap('a', { count: '0' }));
  const add = () =>
    change(objects, (current) => {
      const { count } = current.data as { count: string };
      return { ...current, data: { count: String(Number(count) + 1) } };
    });
  await Promise.all(Array.from({ length: 20 }, add));
  t.has(read(await objects.get('d/a')), { data: { count: '20' } });
});

t.test('if `decide` throws, nothing is written', async (t) => {
  const { objects } = await open(t);
  const created = await objects.create('d/a', configMap('a'));
  const refusal = outdated({ group: '', resource: 'configmaps' }, 'a');
  const refuse = () => {
    throw refusal;
  };
  await t.rejects(objects.change('d/a', refuse), refusal);
  t.equal((await objects.get('d/a'))?.revision, created?.revision);
});

t.test('all pages of a list show the same revision', async (t) => {
  const { objects } = await open(t);
  for (const name of ['a', 'b', 'c', 'd', 'e']) await objects.create(`d/${name}`, configMap(name));
  await objects.create('d2/z', configMap('z'));
  t.same(places(await list(objects, '')), ['d/a', 'd/b', 'd/c', 'd/d', 'd/e', 'd2/z']);
  t.same(places(await list(objects, 'd/')), ['d/a', 'd/b', 'd/c', 'd/d', 'd/e'], 'd2 is another namespace');
  const first = await list(objects, 'd/', { limit: '2' });
  t.same(places(first), ['d/a', 'd/b']);
  t.equal(first.remaining, 3);
  // The following pages must not show these two changes.
  await objects.change('d/d', remove);
  await objects.create('d/bb', configMap('bb'));
  const second = await list(objects, 'd/', { limit: '2', continue: first.continue });
  t.same(places(second), ['d/c', 'd/d']);
  t.equal(second.revision, first.revision);
  const third = await list(objects, 'd/', { limit: '2', continue: second.continue });
  t.same([places(third), third.continue, third.remaining], [['d/e'], '', null]);
  const old = String(first.revision);
  t.same(
    places(await list(objects, 'd/', { resourceVersion: old, resourceVersionMatch: 'Exact' })).length,
    5,
  );
  t.same(places(await list(objects, 'd/', { resourceVersion: old })), ['d/a', 'd/b', 'd/bb', 'd/c', 'd/e']);
  t.equal((await list(objects, 'none/', { resourceVersion: '0' })).items.length, 0);
});

t.test(
  'a list at a compacted revision fails; if it has a continue token, the error offers a new one',
  async (t) => {
    const { store, objects } = await open(t);
    for (const name of ['a', 'b', 'c']) await objects.create(`d/${name}`, configMap(name));
    const first = await list(objects, 'd/', { limit: '1' });
    await objects.create('d/bb', configMap('bb'));
    await store.compact((await list(objects, 'd/')).revision);
    const error = (await list(objects, 'd/', { continue: first.continue }).catch(
      (e: unknown) => e,
    )) as ApiError;
    t.match(error.toStatus(), {
      code: 410,
      reason: 'Expired',
      message: /^The provided continue parameter is too old/,
    });
    const { metadata } = error.toStatus();
    t.same(places(await list(objects, 'd/', { continue: metadata.continue ?? '' })), ['d/b', 'd/bb', 'd/c']);
    await t.rejects(
      list(objects, 'd/', { resourceVersion: String(first.revision), resourceVersionMatch: 'Exact' }),
      { code: 410, message: 'The resourceVersion for the provided list is too old.' },
    );
  },
);

t.test('a resource version in the future is refused', async (t) => {
  const { objects } = await open(t);
  await objects.create('d/a', configMap('a'));
  const future = {
    code: 504,
    reason: 'Timeout',
    details: { causes: [{ reason: 'ResourceVersionTooLarge' }] },
  };
  await t.rejects(objects.get('d/a', '9999999'), {
    ...future,
    message: /^Too large resource version: 9999999, current: \d+$/,
  });
  await t.rejects(list(objects, '', { resourceVersion: '9999999' }), future);
  await t.rejects(list(objects, '', { resourceVersion: '9999999', limit: '1' }), future);
  t.ok(await objects.get('d/a', '0'));
});

t.test('requests fail with an ApiError if the datastore does not answer', async (t) => {
  const { store } = await open(t);
  const silent: Store = Object.create(store, {
    range: { value: () => Promise.reject(new StoreError('unavailable', 'no node leads')) },
  });
  const objects = new ObjectStore({ store: silent, prefix: '/registry/configmaps/' });
  await t.rejects(objects.get('d/a'), {
    name: 'ApiError',
    code: 503,
    message: 'the datastore does not answer: no node leads',
    details: { retryAfterSeconds: 1 },
  });
});

t.test('the error of a failed write asks the client to retry, unless the outcome is unknown', async (t) => {
  const { store } = await open(t);
  const failing = (error: StoreError) => {
    const broken = Object.assign(Object.create(store) as Store, { transact: () => Promise.reject(error) });
    const objects = new ObjectStore({ store: broken, prefix: '/registry/configmaps/' });
    return objects.create('d/a', configMap('a')).catch((reason: ApiError) => reason.toStatus());
  };
  const unknown = await failing(new OutcomeUnknownError('no result'));
  t.match(unknown, { code: 504, reason: 'Timeout', message: /did not complete within the allotted timeout/ });
  t.notMatch(unknown, { details: { retryAfterSeconds: Number } });
  const refused = await failing(new StoreError('unavailable', 'no leader'));
  t.match(refused, { code: 503, details: { retryAfterSeconds: 1 } });
});

t.test("a change is based on the newest state, even if this node's copy is outdated", async (t) => {
  const { store, objects } = await open(t);
  const never = (await store.status()).revision;
  const old = (await objects.create('d/a', configMap('a', { k: 'old' })))?.revision;
  const lagging = (revision: number | undefined): ObjectStore => {
    const range: Store['range'] = (query, how) =>
      store.range(how?.serializable ? { ...query, revision } : query);
    const transact: Store['transact'] = (transaction) => store.transact(transaction);
    return new ObjectStore({ store: { range, transact } as Store, prefix: '/registry/configmaps/' });
  };
  const dataOf = async () => read(await objects.get('d/a'))?.data;
  await change(objects, (current) => ({ ...current, data: { k: 'new' } }));
  await change(lagging(old), (current) => ({ ...current, data: { ...(current.data as object), more: '1' } }));
  t.same(await dataOf(), { k: 'new', more: '1' }, 'a write keeps what was written meanwhile');
  await change(lagging(old), (current) => ({ ...current, data: { k: 'old' } }));
  t.same(await dataOf(), { k: 'old' }, 'a change is written even if the outdated copy already matches it');
  await change(lagging(old), (current) => {
    if (current.metadata.resourceVersion === String(old))
      throw outdated({ group: '', resource: 'configmaps' }, 'a');
    return { ...current, data: { k: 'accepted' } };
  });
  t.same(await dataOf(), { k: 'accepted' }, 'a refusal based on the outdated copy is not final');
  t.equal((await lagging(never).change('d/a', remove))?.kind, 'deleted', 'the copy lacks the object');
  t.equal(
    await lagging(old).change('d/a', (object) => ({ kind: 'store', object })),
    null,
    'only the outdated copy has the object',
  );
});
