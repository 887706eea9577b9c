import t from 'tap';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { objectOf, workloadOf, writerOf } from '../testing/releases.ts';
import { simulateSite } from '../testing/simulated-site.ts';
import { claimsToCopy } from './listed-claims.ts';

t.setTimeout(300_000);

const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec }];
const database = (name: string, image: string, more: object = { strategy: { type: 'Recreate' } }) =>
  workloadOf('Deployment', name, image, { ...writerOf(name, image), ...more });

t.test('a claim has one writer through renamings and their undos', async (t) => {
  const site = await simulateSite(t, [database('a', 'db:1', {})]);
  site.offer(2, [database('a', 'db:2')]);
  await site.reaches(2, 'passed');
  await site.ask('rollback');
  await site.reaches(2, 'undone');
  site.offer(3, [database('b', 'crash:3')]);
  await site.reaches(3, 'undone');
  t.equal(site.serving(), 'db:1');
  site.chooseFault = () => 'leader';
  site.offer(4, [database('c', 'db:4')]);
  await site.reaches(4, 'passed');
  site.chooseFault = () => null;
  t.equal(site.serving(), 'db:4');
  site.offer(5, [workloadOf('Deployment', 'c', 'slow:20'), database('d', 'db:5')]);
  await site.reaches(5, 'passed');
  t.equal(site.serving(), 'db:5 slow:20', 'a workload that stays can hand its PVC on');
  t.strictSame([...site.pods.contested], []);
});

t.test('a renamed StatefulSet starts empty only with consent', async (t) => {
  const set = (name: string) => workloadOf('StatefulSet', name, `${name}:1`, { volumeClaimTemplates });
  const site = await simulateSite(t, [set('old')]);
  const claim = { ...resources.persistentVolumeClaims, namespace: 'default', name: 'data-old-0' };
  await until(
    'the claim is bound',
    async () => (await site.client.get(claim)).spec?.volumeName !== undefined,
  );
  site.offer(2, [set('new')]);
  await site.reaches(2, 'undone');
  t.match(await site.problems(), [{ advice: /None of its.*empty \w+ default.data-new-0.*data-old-0/ }]);
  site.offer(3, [set('new')], { ignore: ['PersistentVolumeClaim default/data-old-0'] });
  await site.reaches(3, 'passed');
  t.equal(site.serving(), 'new:1');
  t.ok(await site.client.find(claim));
});

t.test('no claim is deleted before the last verdict', async (t) => {
  const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete' };
  const set = (replicas: number) =>
    workloadOf('StatefulSet', 'db', 'db:1', {
      replicas,
      volumeClaimTemplates,
      persistentVolumeClaimRetentionPolicy,
    });
  const metadata = { name: 'cache', annotations: { 'trivet/prune': 'true' } };
  const site = await simulateSite(t, [
    set(2),
    objectOf('PersistentVolumeClaim', 'cache', { metadata, spec }),
  ]);
  const uidOf = async (name: string) =>
    (await site.client.find({ ...resources.persistentVolumeClaims, namespace: 'default', name }))?.metadata
      .uid;
  const before = await uidOf('data-db-1');
  site.offer(2, [set(1), workloadOf('Deployment', 'web', 'crash:2')]);
  await site.reaches(2, 'undone');
  t.equal(await uidOf('data-db-1'), before ?? 'a PVC');
  site.offer(3, [set(2)], { stableSeconds: 20 });
  await site.reaches(3, 'passed');
  t.ok(await uidOf('cache'), 'pruning can still fail the release');
  await site.wait(30);
  t.notOk(await uidOf('cache'));
  t.has(await site.client.get({ ...resources.statefulSets, namespace: 'default', name: 'db' }), {
    spec: { persistentVolumeClaimRetentionPolicy },
  });
});

t.test('the status names the claims that a release drops, until somebody decides', async (t) => {
  const web = (version: number) => workloadOf('Deployment', 'web', `web:${version}`);
  const set = workloadOf('StatefulSet', 'db', 'db:1', { volumeClaimTemplates, replicas: 2 });
  const plain = ['files', 'blank', 'known'].map((name) => objectOf('PersistentVolumeClaim', name, { spec }));
  const site = await simulateSite(t, [web(1), set, ...plain]);
  const change = (name: string, body: object) =>
    site.client.patch(
      { ...resources.persistentVolumeClaims, namespace: 'default', name },
      { kind: 'merge', body },
    );
  for (const name of ['files', 'known']) await change(name, { spec: { volumeName: name } });
  for (const name of ['data-db-0', 'data-db-1'])
    await until(`${name} is bound`, async () => (await change(name, {})).spec?.volumeName !== undefined);
  const notices = async () => (await site.problems()).filter(({ code }) => code === 'ClaimDropped');
  site.offer(2, [workloadOf('Deployment', 'web', 'crash:2')]);
  await site.reaches(2, 'undone');
  t.strictSame(await notices(), [], 'the undo has them again');
  site.chooseFault = () => 'leader';
  site.offer(3, [web(3)], { ignore: ['PersistentVolumeClaim default/known'] });
  await site.reaches(3, 'passed');
  site.chooseFault = () => null;
  site.offer(4, [web(4)]);
  await site.reaches(4, 'passed');
  const [notice, ...others] = await notices();
  t.strictSame(others, []);
  t.has(notice, {
    severity: 'info',
    isHealth: false,
    title:
      'The release no longer uses the PVCs default/data-db-0, default/data-db-1, default/files, whose data stays.',
  });
  t.match(notice?.advice, 'kubectl -n default label pvc data-db-0 data-db-1 files trivet/dropped-');
  for (const name of ['data-db-0', 'data-db-1', 'files'])
    await change(name, { metadata: { labels: { 'trivet/dropped': null } } });
  site.offer(5, [web(5)]);
  await site.reaches(5, 'passed');
  t.strictSame(await notices(), []);
});

t.test('claimsToCopy takes the bound claims that the manifests write to, unless they opt out', async (t) => {
  const claimOf = (name: string, annotations = {}, volumeName = 'v') => ({
    ...objectOf('PersistentVolumeClaim', name, { spec: volumeName ? { volumeName } : {} }),
    metadata: { namespace: 'default', name, annotations },
  });
  const manifests = [
    database('shop', 'db:1'),
    workloadOf('StatefulSet', 'db', 'db:1', { volumeClaimTemplates }),
    ...['films', 'new'].map((name) => objectOf('PersistentVolumeClaim', name)),
  ];
  const claims = [
    ...['data', 'data-db-0', 'data-db-12', 'data-db-0-copy', 'foreign'].map((name) => claimOf(name)),
    claimOf('films', { 'trivet/snapshot': 'false' }),
    claimOf('new', {}, ''),
  ];
  t.strictSame(claimsToCopy(manifests, claims), ['default/data', 'default/data-db-0', 'default/data-db-12']);
});
