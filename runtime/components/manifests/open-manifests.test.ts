import { hash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { parse } from 'yaml';
import { stringAt } from '../../kubernetes/api/objects/read-path.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { until } from '../../testing/until.ts';
import { imageInventory, inventoryOf, inventoryRef } from './apply/inventory.ts';
import { mapOf, openSourceServer } from './read/fetch/testing/source-server.ts';
import { sourceListRecord } from './read/follow-source.ts';
import { openStoredList } from './read/stored-list.ts';
import { trialRef } from './state/verdicts.ts';
import { openSite } from './testing/open-site.ts';

t.setTimeout(200_000);

const { root, state: web, publish, makeKey, makeRepository } = await openSourceServer(t);
const key = makeKey('ada');
const pinned = (name: string, file: string, text: string) => ({ name, ...publish(file, { 'a.yaml': text }) });

t.test('the manifests and sources of the highest version apply, whichever machine leads', async (t) => {
  const { client, openMachine, has, set } = await openSite(t, root);
  const sourcesOf = (value: string) => [pinned('shop', value, mapOf('shop', value))];
  const old = await openMachine('n1', { version: '1', maps: ['v1'], sources: sourcesOf('old') });
  const term = old.lead();
  await has('shop=old v1');
  const updated = await openMachine('n2', { version: '2', maps: ['v2'], sources: sourcesOf('new') });
  await has('shop=new v2');
  t.equal(stringAt(await client.find(inventoryRef(imageInventory)), 'data', 'origin'), 'kitchen 2');
  term.abort();
  const linux = await openMachine('n3', null);
  linux.lead();
  // A later version has the first manifests again. A mere fallback would keep the release that has passed.
  await updated.publish('3', old.hash);
  await has('shop=old v1');
  set(...sourcesOf('set'));
  await has('shop=set v1');
  await old.isQuiet();
  // The API refuses a name with a capital letter.
  await openMachine('n4', { version: '4', maps: ['v3X'] });
  await old.warns(
    /^The release of kitchen 4 was rolled back.* ConfigMap default\/v3X is not applied.*lowercase/,
  );
});

t.test('the cluster follows a private branch, and a failure changes nothing', async (t) => {
  const { client, state, openMachine, has, maps, set, revision, polled } = await openSite(t, root);
  const { url, commit, git } = makeRepository('shop');
  const first = commit({ 'a.yaml': mapOf('a'), 'b.yaml': mapOf('b') }, key);
  const [one, two] = [await openMachine('l1', null), await openMachine('l2', null)];
  web.login = 'ada:hidden';
  t.teardown(() => void Object.assign(web, { login: null, instead: null }));
  set({ name: 'shop', git: url, branch: 'main', signers: [key.line], login: 'login', pollSeconds: 5 });
  const term = one.lead();
  await two.warns(/"shop" stay as they are: There is no Secret kube-system\/login/);
  const metadata = { name: 'login', namespace: 'kube-system' };
  const login = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata,
    stringData: { username: 'ada', password: 'hidden\n' },
  };
  await client.create(resources.secrets, login);
  await has('a=1 b=1');
  const inventory = () => client.find(inventoryRef(inventoryOf('shop')));
  await until('all is applied', async () => /^All 2/.test(stringAt(await inventory(), 'data', 'status')));
  await until('the first release has its baseline, which is the last write', async () =>
    stringAt(await client.find(trialRef(inventoryOf('shop'))), 'data', 'state').includes('"baseline":{'),
  );
  await two.isQuiet();
  const idle = await revision();
  await polled(3);
  t.equal(await revision(), idle, 'a poll without a change writes nothing');

  commit({ 'a.yaml': 'kind: [', 'b.yaml': null }, key);
  await two.warns(/a\.yaml, line 1: this is not YAML/);
  const failed = await revision();
  await polled(2);
  t.equal(await revision(), failed, 'a failure that repeats writes nothing');
  state.isFull = true;
  const second = commit({ 'a.yaml': mapOf('a', '2') }, key);
  await one.warns(/cannot read or store its copy of the manifests.*no space/);
  t.equal(await maps(), 'a=1 b=1');
  state.isFull = false;
  await has('a=2');
  // The inventory is written after the objects.
  const origin = async () => stringAt(await inventory(), 'data', 'origin');
  await until('the inventory names the new commit', async () => (await origin()) === `commit ${second}`);

  // The next leader first has no network. Later the server offers it an old copy of the repository.
  term.abort();
  web.instead = (request) => request.destroy();
  await client.remove({ ...resources.configMaps, namespace: 'default', name: 'a' });
  two.lead();
  await one.warns(/The connection to .* fails/);
  await has('a=2');
  git('reset', '--hard', first);
  web.instead = null;
  await one.warns(/does not descend from the accepted commit/);
  t.equal(await maps(), 'a=2');
  await client.remove({ ...resources.secrets, namespace: 'kube-system', name: inventoryOf('shop') });
  await has('a=1 b=1');
  t.notMatch(state.log.join(), /hidden/);
});

t.test('each source prunes only its own objects, and two sources do not overwrite each other', async (t) => {
  const { client, state, openMachine, has, maps, set } = await openSite(t, root);
  const machine = await openMachine('l3', null);
  const first = pinned('first', 'first', [mapOf('a'), mapOf('both'), mapOf('gone')].join('---\n'));
  const second = pinned('second', 'second', [mapOf('b'), mapOf('both', '2')].join('---\n'));
  set(first);
  machine.lead();
  await has('a=1 both=1 gone=1');
  set(first, second);
  await machine.warns(/"second": ConfigMap default\/both: Another source has this object/);
  t.equal(await maps(), 'a=1 b=1 both=1 gone=1');
  t.equal(state.fetches, 2, 'a pinned source is fetched once');
  const { uid } = (await client.get({ ...resources.configMaps, namespace: 'default', name: 'both' }))
    .metadata;
  set(pinned('first', 'third', mapOf('a')), second);
  await has('a=1 b=1 both=2');
  t.match(await client.get({ ...resources.configMaps, namespace: 'default', name: 'both' }), {
    metadata: { uid },
  });
  set(pinned('first', 'empty', '# nothing'), pinned('second', 'bad', mapOf('a/b')));
  await machine.warns(/"first" stay as they are: There are no objects/);
  await machine.warns(/was rolled back.* is not applied.*a\/b/);
  set();
  await machine.isQuiet();
  t.equal(await maps(), 'a=1 b=1 both=2', 'the objects of a removed source stay');
});

t.test('a stored list keeps its objects until the next release, whichever machine leads', async (t) => {
  const { client, openMachine, has, set, polled } = await openSite(t, root);
  const container = { name: 'web', image: 'web:1', envFrom: [{ configMapRef: { name: 'a' } }] };
  const pod = { metadata: { labels: { app: 'web' } }, spec: { containers: [container] } };
  const spec = { replicas: 0, selector: { matchLabels: pod.metadata.labels }, template: pod };
  const workload = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec };
  const filesOf = (serial: string) => ({ serial, 'a.yaml': mapOf('a'), 'b.json': JSON.stringify(workload) });
  const { archive, sha256 } = publish('plain', filesOf('1'), key);
  const signers = [key.line, makeKey('bob').line];
  // This is how a leader without the present defaults has stored the list.
  const settings = hash('sha256', JSON.stringify({ name: 'plain', archive, signers }));
  const revision = {
    kind: 'archive' as const,
    sha256,
    signed: { serial: 1, signatureHash: 'another signature' },
  };
  const items = [parse(mapOf('a')), workload];
  const store = openStoredList(client, inventoryOf('plain'), sourceListRecord);
  await store.write({ settings, revision }, gzipSync(JSON.stringify({ items })));
  const checksum = async () => {
    const live = await client.find({ ...resources.deployments, namespace: 'default', name: 'web' });
    return live && stringAt(live, 'spec', 'template', 'metadata', 'annotations', 'trivet/checksum');
  };
  set({ name: 'plain', archive, signers, pollSeconds: 5 });
  const term = (await openMachine('k1', null)).lead();
  await has('a=1');
  await polled(3);
  term.abort();
  (await openMachine('k2', null)).lead();
  await polled(3);
  t.equal(await checksum(), '');
  t.strictSame((await store.read())?.objects, items);
  t.has(
    await store.about(),
    { settings },
    'a leader of the previous release has no reason to fetch it again',
  );
  publish('plain', filesOf('2'), key);
  await until('the next release has the defaults', async () => Boolean(await checksum()));
  t.match(stringAt(await client.find(trialRef(inventoryOf('plain'))), 'data', 'verdicts'), /serial 2/);
});
