import t, { type Test } from 'tap';
import { pause } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { openInformers } from '../../../kubernetes/client/machinery/informers.ts';
import { type ResourceName, resources } from '../../../kubernetes/client/object-ref.ts';
import { clientAs, masterUser, openContext } from '../../../kubernetes/client/open-context.ts';
import { openCluster } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import { until } from '../../../testing/until.ts';
import { signLasting } from '../../certificates/lasting-certificate.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import { pruneAnnotation } from '../plan/plan-manifests.ts';
import { fastClock } from '../testing/fast-clock.ts';
import { imageInventory, inventoryRef, setIdOf } from './inventory.ts';
import { ManifestsKeeper } from './manifests-keeper.ts';

t.setTimeout(180_000);

const object = (kind: string, name: string, more: object = {}, apiVersion = 'v1'): ApiObject => {
  return { apiVersion, kind, metadata: { name }, ...more };
};
const map = (name: string, data: object = {}): ApiObject => object('ConfigMap', name, { data });

/**
 * A cluster whose controller applies the list that the test passes to `apply`. Time passes 200 times faster.
 */
async function openSite(t: Test) {
  const { client, server } = await openCluster(t);
  for (const name of ['default', 'kube-system'])
    await client.create(resources.namespaces, object('Namespace', name));
  let objects: readonly ApiObject[] | null = null;
  let checks = 0;
  let origin = 'kitchen 1';
  const log = createLog(() => {});
  const lead = (): AbortController => {
    const term = new AbortController();
    const dependencies = { clock: fastClock(200), random: Math.random, log, signal: term.signal };
    const informers = openInformers({ client, ...dependencies });
    const keeper = new ManifestsKeeper(
      { ...openContext({ server, ...dependencies }), informers },
      {
        inventory: imageInventory,
        inventories: async () => [imageInventory],
        client: clientAs({ server, userAgent: `${imageInventory}/1` }, masterUser),
      },
      signLasting,
    );
    void (async () => {
      for (; !term.signal.aborted; await pause(dependencies.clock, 20_000, term.signal)) {
        checks += 1;
        if (objects !== null) await keeper.keep({ origin, objects }, 'proven').catch(() => {});
      }
    })();
    t.teardown(() => term.abort());
    return term;
  };
  const status = async (): Promise<string> =>
    stringAt(await client.find(inventoryRef(imageInventory)), 'data', 'status');
  const find = (of: ResourceName, name: string, namespace = 'default') =>
    client.find({ ...of, namespace, name });
  return {
    client,
    lead,
    status,
    find,
    /** Resolves when the controller has completed one full check of the current list. */
    checked: async () => {
      const before = checks;
      await until('the controller has checked the list', () => checks >= before + 2);
    },
    apply: (...next: readonly ApiObject[]): void => {
      objects = next;
    },
    setVersion: (version: number): void => {
      origin = `kitchen ${version}`;
    },
    allApplied: (count: number) =>
      until(
        `${count} objects are applied`,
        async () => (await status()) === `All ${count} objects are applied.`,
      ),
  };
}

t.test('the controller applies a list, repairs its objects, and then writes nothing', async (t) => {
  const { client, lead, apply, allApplied, find, checked } = await openSite(t);
  apply(
    { ...map('web', { a: '1' }), metadata: { name: 'web', namespace: 'shop' } },
    object('Namespace', 'shop'),
    map('b'),
  );
  lead();
  await allApplied(3);
  const inventory = await find(resources.configMaps, imageInventory, 'kube-system');
  t.match(inventory?.metadata, {
    labels: { 'applyset.kubernetes.io/id': setIdOf(imageInventory) },
    annotations: {
      'applyset.kubernetes.io/contains-group-kinds': 'ConfigMap,Namespace',
      'applyset.kubernetes.io/additional-namespaces': 'default,shop',
    },
  });
  const created = await find(resources.configMaps, 'web', 'shop');
  t.equal(created?.metadata.labels?.[partOfLabel], setIdOf(imageInventory));
  const ref = { ...resources.configMaps, namespace: 'shop', name: 'web' };
  await client.patch(ref, { kind: 'merge', body: { data: { a: '2', mine: 'x' } } });
  const repaired = await until('the change is undone', async () => {
    const now = await client.get(ref);
    return stringAt(now, 'data', 'a') === '1' && now;
  });
  t.equal(stringAt(repaired, 'data', 'mine'), 'x', 'fields that are not in the manifest stay');
  const revision = async (): Promise<string> =>
    (await client.list({ ...resources.configMaps, namespace: '' })).resourceVersion;
  // The round of the repair still records its events.
  await checked();
  const before = await revision();
  // Another node that begins to lead applies all objects again.
  lead();
  await checked();
  await checked();
  t.equal(await revision(), before, 'an idle cluster gets no writes');
});

t.test('removed objects are deleted, unless they hold user data or belong to others', async (t) => {
  const { client, lead, apply, allApplied, find, checked } = await openSite(t);
  await client.create(resources.configMaps, {
    ...map('foreign', { a: 'theirs', b: 'theirs' }),
    metadata: { name: 'foreign', namespace: 'default' },
  });
  const claim = (name: string, annotations = {}): ApiObject => ({
    ...object('PersistentVolumeClaim', name),
    metadata: { name, annotations },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  const disposable = claim('disposable', { [pruneAnnotation]: 'true' });
  apply(
    map('old'),
    map('kept'),
    map('foreign', { a: 'ours' }),
    claim('data'),
    disposable,
    object('Namespace', 'n'),
  );
  const term = lead();
  await allApplied(6);
  t.same((await find(resources.configMaps, 'foreign'))?.data, { a: 'ours', b: 'theirs' });
  apply();
  await checked();
  await checked();
  t.ok(await find(resources.configMaps, 'old'), 'an empty list deletes nothing');
  term.abort();
  apply(map('kept'));
  lead();
  await until('the old object is deleted', async () => (await find(resources.configMaps, 'old')) === null);
  await until('the disposable claim is deleted', async () => {
    const found = await find(resources.persistentVolumeClaims, 'disposable');
    return found === null || isDeleted(found);
  });
  await allApplied(1);
  t.ok(await find(resources.configMaps, 'foreign'));
  for (const [of, name, namespace] of [
    [resources.persistentVolumeClaims, 'data', 'default'],
    [resources.namespaces, 'n', ''],
  ] as const) {
    const found = await find(of, name, namespace);
    t.ok(found !== null && !isDeleted(found), `${name} stays`);
  }
});

t.test('a refused object does not stop the others, and the inventory says why', async (t) => {
  const { client, lead, apply, allApplied, find, status } = await openSite(t);
  apply(map('old'));
  lead();
  await allApplied(1);
  apply(map('bad', { 'a/b': 'x' }), map('good'));
  await until('the reason is visible', async () => /ConfigMap default\/bad: .*a\/b/.test(await status()));
  t.ok(await find(resources.configMaps, 'good'));
  t.ok(await find(resources.configMaps, 'old'), 'old objects stay until all new ones are applied');
  const { items } = await client.list({ ...resources.events, namespace: '' });
  t.match(items, [{ reason: 'NotApplied', message: /bad is not applied/ }]);
  apply(map('bad', { ab: 'x' }), map('good'));
  await allApplied(2);
  await until('the old object is deleted', async () => (await find(resources.configMaps, 'old')) === null);
});

t.test(
  'custom objects wait for their CRD, and the CRD is not deleted while objects of its kind exist',
  async (t) => {
    const { client, lead, apply, allApplied, find, status, checked } = await openSite(t);
    const [group, names] = ['example.com', { plural: 'widgets', singular: 'widget', kind: 'Widget' }];
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    const versions = [{ name: 'v1', served: true, storage: true, schema }];
    const definition = object(
      'CustomResourceDefinition',
      'widgets.example.com',
      { spec: { group, names: { ...names, listKind: 'WidgetList' }, scope: 'Namespaced', versions } },
      'apiextensions.k8s.io/v1',
    );
    const widgets = { group, version: 'v1', resource: 'widgets' };
    const widget = (name: string): ApiObject => object('Widget', name, {}, 'example.com/v1');
    apply(widget('a'), map('b'));
    lead();
    await until('the missing kind is reported', async () =>
      /Widget.example.com a: .* no kind/.test(await status()),
    );
    apply(widget('a'), map('b'), definition);
    await allApplied(3);
    const mine = { ...widget('mine'), metadata: { name: 'mine', namespace: 'default' } };
    await client.create(widgets, mine);
    apply(map('b'));
    await until('the object is deleted', async () => (await find(widgets, 'a')) === null);
    await checked();
    await checked();
    t.ok(await find(widgets, 'mine'));
    await client.remove({ ...widgets, namespace: 'default', name: 'mine' });
    await until('the definition is deleted', async () => {
      return (await find(resources.customResourceDefinitions, 'widgets.example.com', '')) === null;
    });
  },
);

t.test('a Job runs once for each version', async (t) => {
  const { client, lead, apply, setVersion, checked } = await openSite(t);
  const place = { ...resources.jobs, namespace: 'default', name: 'a' };
  const job = (image: string, metadata: object = {}): ApiObject => {
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'a', image }] } };
    return object(
      'Job',
      'a',
      { metadata: { name: 'a', namespace: 'default', ...metadata }, spec: { template } },
      'batch/v1',
    );
  };
  const uid = async () => {
    await checked();
    return (await client.find(place))?.metadata.uid;
  };
  const finish = () => {
    const time = '2026-01-01T00:00:00Z';
    const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({ type, status: 'True' }));
    const status = { conditions, startTime: time, completionTime: time };
    return client.patch({ ...place, subresource: 'status' }, { kind: 'merge', body: { status } });
  };
  const createOld = async () =>
    (await client.create(place, job('one', { labels: { [partOfLabel]: setIdOf(imageInventory) } }))).metadata
      .uid;
  const old = await createOld();
  apply(job('one'));
  const term = lead();
  t.equal(await uid(), old, 'an unchanged Job from 0.2.0 stays');
  setVersion(2);
  t.equal(await uid(), old, 'a running Job is not interrupted');
  await finish();
  t.not((await uid()) ?? old, old);
  await finish();
  const second = await uid();
  apply(job('one', { annotations: { 'trivet/run-each-version': 'false' } }));
  t.equal(await uid(), second, 'adding the annotation causes no run');
  term.abort();
  await client.remove(place, { propagation: 'Background' });
  const next = lead();
  t.equal(await uid(), undefined, 'the next leader does not repeat a deleted Job');
  next.abort();
  const other = await createOld();
  await finish();
  apply(job('two', { annotations: { 'trivet/run-each-version': 'false' } }));
  lead();
  const once = await uid();
  t.not(once ?? other, other, 'a changed Job from 0.2.0 is replaced');
  await finish();
  setVersion(3);
  t.equal(await uid(), once);
});

t.test('the namespace of a cluster-scoped object is ignored', async (t) => {
  const { lead, apply, checked, find } = await openSite(t);
  lead();
  for (const round of ['created', 'updated']) {
    apply(object('Namespace', 'a', { metadata: { name: 'a', namespace: 'b', labels: { round } } }));
    await checked();
    const { metadata } = (await find(resources.namespaces, 'a', '')) ?? {};
    t.same([metadata?.labels?.round, metadata?.namespace], [round, undefined]);
  }
});

t.test('the hooks of a chart run in their order, also under a new leader', async (t) => {
  const { client, lead, apply, setVersion, status, allApplied, checked, find } = await openSite(t);
  const inChart = (one: ApiObject, events = '', more: object = {}): ApiObject => {
    const annotations = { 'trivet/release': 'default/shop', 'helm.sh/hook': events, ...more };
    return { ...one, metadata: { ...one.metadata, annotations } };
  };
  const pod = (name: string) =>
    object('Pod', name, { spec: { restartPolicy: 'Never', containers: [{ name, image: 'a' }] } });
  const chart = (version: string) => [
    object('ServiceAccount', 'default'),
    object('ConfigMap', 'plain', {
      metadata: { name: 'plain', annotations: { 'helm.sh/hook': 'post-upgrade' } },
    }),
    inChart(map('web', { version })),
    inChart(pod('migrate'), 'pre-install, pre-upgrade', { 'helm.sh/hook-weight': '-1' }),
    inChart(map('script'), 'pre-install', {
      'helm.sh/hook-weight': '-10',
      'helm.sh/hook-delete-policy': 'hook-succeeded',
    }),
    inChart(pod('seed'), 'post-install'),
  ];
  const shows = (pattern: RegExp) =>
    until(`the status is ${pattern}`, async () => pattern.test(await status()));
  const place = (name: string) => ({ ...resources.pods, namespace: 'default', name });
  const end = (name: string, phase: string) =>
    client.patch({ ...place(name), subresource: 'status' }, { kind: 'merge', body: { status: { phase } } });
  const maps = async () =>
    (await client.list({ ...resources.configMaps, namespace: 'default' })).items.map(
      ({ metadata }) => metadata.name,
    );
  const version = async () => stringAt(await find(resources.configMaps, 'web'), 'data', 'version');
  apply(...chart('1'));
  const term = lead();
  await shows(/migrate: .*pre-install hook. It has not finished/);
  t.same(await maps(), ['plain', 'script'], 'a hook outside of a chart is an ordinary object');
  await end('migrate', 'Succeeded');
  await shows(/seed: .*post-install/);
  t.same(await maps(), ['plain', 'web']);
  term.abort();
  lead();
  await end('seed', 'Succeeded');
  await allApplied(6);
  await client.remove(place('seed'));
  const inventory = await client.get(inventoryRef(imageInventory));
  await checked();
  t.same(await client.get(inventoryRef(imageInventory)), inventory, 'a complete release writes nothing');

  apply(...chart('2'));
  setVersion(2);
  await shows(/pre-upgrade hook. It has not finished/);
  await end('migrate', 'Failed');
  await shows(/It has failed/);
  t.equal(await version(), '1', 'the old version stays');
  await client.remove(place('migrate'));
  await shows(/It has not finished/);
  await end('migrate', 'Succeeded');
  await allApplied(6);
  t.same([await version(), await client.find(place('seed'))], ['2', null]);
});
