import t from 'tap';
import { faultsOfClaims, joinManifests } from '../../cluster/backup/manifest.ts';
import type { ResourceName } from '../../kubernetes/client/object-ref.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { until } from '../../kubernetes/controllers/testing/virtual-time.ts';
import { imageInventory } from './apply/inventory.ts';
import { removeTrial } from './state/stored-trial.ts';
import { inChart, jobOf, objectOf, workloadOf } from './testing/releases.ts';
import { simulateSite } from './testing/simulated-site.ts';

t.setTimeout(300_000);

const web = (image: string, more = {}) => workloadOf('Deployment', 'web', image, more);
const db = (image: string, more = {}) => workloadOf('StatefulSet', 'db', image, more);
const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };

t.test('a crashing release is undone without pruning, and the undo keeps claims and Secrets', async (t) => {
  const site = await simulateSite(t, [
    web('web:1'),
    db('db:1'),
    objectOf('ConfigMap', 'old'),
    jobOf('seed', 'seed:1'),
  ]);
  const old = { ...resources.configMaps, namespace: 'default', name: 'old' };
  const { uid } = (await site.client.get(old)).metadata;
  const metadata = { name: 'new', annotations: { 'trivet/prune': 'true' } };
  const claim = objectOf('PersistentVolumeClaim', 'new', { metadata, spec: claimSpec });
  site.offer(2, [
    web('crash:2'),
    db('crash:2'),
    objectOf('ConfigMap', 'new'),
    objectOf('Secret', 'new'),
    claim,
  ]);
  await site.reaches(2, 'undone');
  t.equal(site.serving(), 'db:1 web:1', 'the stuck pod of the StatefulSet is replaced');
  t.equal((await site.client.get(old)).metadata.uid, uid);
  t.notOk(await site.has(resources.configMaps, 'new'));
  t.match(await site.problems(), [
    {
      code: 'ReleaseUndone',
      advice: /StatefulSet default\/db is down.*exit code 3.*runs shop 1/,
      log: /crash:2/,
    },
  ]);
  const writes = site.writes;
  await site.wait(130);
  const repaired = site.writes;
  await site.wait(130);
  t.ok(repaired - writes < 4 && site.writes === repaired, 'the site comes to rest');
  site.offer(3, [web('web:3'), db('db:3')]);
  await site.reaches(3, 'passed');
  t.notOk(await site.has(resources.configMaps, 'old'));
  t.ok(await site.has(resources.secrets, 'new'));
  t.ok(await site.has(resources.persistentVolumeClaims, 'new'));
  t.strictSame(await site.problems(), []);
  await site.ask('rollback');
  await site.reaches(3, 'undone');
  t.equal(site.serving(), 'db:1 web:1');
  t.ok(await site.has(resources.configMaps, 'old'));
  t.strictSame(site.pods.runs, ['seed:1'], 'no Job runs again');
  await t.rejects(site.ask('rollback'), /no earlier release/);
});

t.test('a failed hook is undone, and one that has succeeded needs consent', async (t) => {
  const chart = (image: string, hook: string) => [
    inChart(db(image)),
    inChart(jobOf('migrate', hook), 'pre-install,pre-upgrade'),
  ];
  const site = await simulateSite(t, chart('db:1', 'migrate:1'));
  site.offer(2, chart('db:2', 'crash:2'));
  await site.reaches(2, 'undone');
  t.match(await site.problems(), [{ advice: /^Job default\/migrate has failed/, log: /crash:2/ }]);
  t.notOk(await site.has(resources.jobs, 'migrate'));
  site.offer(3, chart('crash:3', 'migrate:3'), { undo: 'always' });
  await site.reaches(3, 'undone');
  site.offer(4, chart('crash:4', 'migrate:4'));
  await site.reaches(4, 'stopped');
  t.match(await site.problems(), [
    { code: 'ReleaseStopped', advice: /because Job default\/migrate has run/ },
  ]);
  await t.rejects(site.ask('rollback'), /add --force/);
  site.offer(5, [inChart(db('db:5')), web('crash:5')], { undo: 'always' });
  await site.reaches(5, 'stopped');
  t.equal(site.serving(), 'db:5', 'a later release cannot consent for an earlier migration');
  await site.ask('rollback', true);
  await site.reaches(5, 'undone');
  t.equal(site.serving(), 'db:1');
  t.strictSame(site.pods.runs, ['migrate:1', 'crash:2', 'migrate:3', 'migrate:4']);
});

t.test('an older image does not bring its manifests back behind a Job that has deleted itself', async (t) => {
  const site = await simulateSite(t, [web('web:1')]);
  const first = site.offered;
  site.offer(2, [web('web:2'), jobOf('migrate', 'migrate:2', { ttlSecondsAfterFinished: 0 })]);
  await site.reaches(2, 'passed');
  site.offered = first;
  await site.wait(60);
  t.equal(site.serving(), 'web:2');
  t.match(await site.problems(), [{ code: 'ReleaseWaiting', title: /stays at shop 2/ }]);
  site.offer(3, [web('web:3')]);
  await site.reaches(3, 'passed');
  site.offered = first;
  await site.wait(60);
  t.equal(site.serving(), 'web:3', 'nor does the loss of the last updated machine');
});

t.test('a slow release stays, and a running Job is not interrupted', async (t) => {
  const site = await simulateSite(t, [db('db:1', { replicas: 3 })]);
  const hook = inChart(jobOf('migrate', 'slow:40'), 'pre-upgrade');
  site.offer(2, [hook, inChart(db('slow:30', { replicas: 3 }))], { trialSeconds: 10, undo: 'always' });
  await site.reaches(2, 'passed');
  t.equal(site.serving(), 'slow:30 slow:30 slow:30');
  site.offer(3, [jobOf('import', 'slow:100')], { trialSeconds: 10 });
  await site.reaches(3, 'stopped');
  await site.reaches(3, 'passed');
  t.strictSame(await site.problems(), []);
});

t.test('a pod gets time to become ready after a start that has outlasted trialSeconds', async (t) => {
  const site = await simulateSite(t, [db('db:1')]);
  site.offer(2, [db('late:30')], { trialSeconds: 10 });
  await site.reaches(2, 'passed');
  t.equal(site.serving(), 'late:30');
});

t.test('what was broken before, is ignored, or belongs to others does not fail a release', async (t) => {
  const site = await simulateSite(t, [web('web:1'), db('crash:1')]);
  site.offer(2, [web('slow:30'), db('crash:1'), workloadOf('Deployment', 'scanner', 'crash:2')], {
    ignore: ['Deployment default/scanner'],
  });
  await site.reaches(2, 'trial');
  await site.client.create(resources.deployments as ResourceName, {
    ...workloadOf('Deployment', 'mine', 'crash:9'),
    metadata: { name: 'mine', namespace: 'default' },
  });
  await site.reaches(2, 'passed');
  t.equal(site.serving(), 'slow:30');
});

t.test('a lost uplink condemns no release', async (t) => {
  const site = await simulateSite(t, [web('web:1'), db('db:1')]);
  site.pods.hasUplink = false;
  site.offer(2, [web('far:2'), db('db:1')]);
  await site.wait(150);
  t.equal(site.outcome(2), 'trial', 'the release waits while the old pods serve');
  t.match(await site.problems(), [{ code: 'ReleaseWaiting', advice: /network is unreachable/ }]);
  site.offer(3, [web('far:3'), db('far:3')]);
  await site.reaches(3, 'postponed');
  t.equal(site.serving(), 'db:1 web:1');
  site.pods.hasUplink = true;
  await site.reaches(3, 'passed', 800);
});

t.test('a release changes nothing before its dry run, its images and its backup', async (t) => {
  const awaited = ['n2 is copying web:4.'];
  const backup = Promise.withResolvers<void>();
  const site = await simulateSite(t, [web('web:1'), db('db:1')], {
    awaitedImages: async () => awaited,
    backUp: () => backup.promise,
  });
  site.offer(2, [web('web:2'), db('db:2', { serviceName: 'other' })]);
  await site.reaches(2, 'undone');
  t.match(await site.problems(), [{ advice: /None of its objects.*StatefulSet default\/db.*Forbidden/ }]);
  site.offer(3, [web('web:3')], { undo: 'yes' });
  await site.reaches(3, 'undone');
  t.match(await site.problems(), [{ advice: /rules\.undo: .*always/ }]);
  site.offer(4, [web('crash:4')], { backupFirst: true, undo: 'never' });
  await site.wait(100);
  t.match((await site.problems())[1], { advice: awaited.pop() });
  await site.wait(20);
  t.match((await site.problems())[1], { advice: /backup/ });
  t.strictSame(site.applied, ['shop 1']);
  backup.resolve();
  await site.reaches(4, 'stopped');
  await site.ask('accept');
  await site.reaches(4, 'passed');
  t.notOk(await site.has(resources.statefulSets, 'db'));
});

t.test('a release waits only for the backup of the PVCs that its manifests use', async (t) => {
  let missing = { namespace: 'tenant', name: 'data-db-0' };
  const storage = { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }] };
  const site = await simulateSite(t, [db('db:1', storage)], {
    backUp: async (isNeeded) => {
      const leftOut = [{ ...missing, uid: '1', kind: 'failed', reason: 'its hook has failed' } as const];
      const manifest = joinManifests([{ leftOut, problems: ['another hook has failed afterwards'] }]);
      const [fault] = faultsOfClaims(manifest, isNeeded);
      if (fault !== undefined) throw new Error(fault);
    },
  });
  site.offer(2, [db('db:2', storage)], { backupFirst: true });
  await site.reaches(2, 'passed', 800);
  missing = { namespace: 'default', name: 'data-db-0' };
  site.offer(3, [db('db:3', storage)], { backupFirst: true });
  await site.wait(200);
  t.match(JSON.stringify(await site.problems()), /default\/data-db-0 is missing/);
  t.equal(site.serving(), 'db:2');
});

t.test('an undo that lowers the replicas keeps their claims', async (t) => {
  const storage = {
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Delete' },
  };
  const site = await simulateSite(t, [db('db:1', { ...storage, replicas: 1 })]);
  site.offer(2, [
    db('db:1', { ...storage, replicas: 2 }),
    workloadOf('StatefulSet', 'new', 'crash:2', storage),
  ]);
  await site.reaches(2, 'undone');
  await site.wait(30);
  t.equal(site.serving(), 'db:1');
  t.notOk(await site.has(resources.statefulSets, 'new'));
  for (const name of ['data-db-1', 'data-new-0'])
    t.ok(await site.has(resources.persistentVolumeClaims, name), name);
});

t.test(
  'the first update from a version without trials has one, and a restored backup remembers its failure',
  async (t) => {
    let clusterId = 'one';
    const site = await simulateSite(t, [web('web:1'), db('crash:1')], { clusterId: () => clusterId });
    await removeTrial(site.client, imageInventory);
    site.earlier = site.offered;
    site.offer(2, [web('crash:2'), db('crash:1')]);
    await site.reaches(2, 'undone');
    t.notMatch((await site.problems())[0]?.advice, /default\/db/);
    clusterId = 'two';
    site.term.abort();
    await site.wait(30);
    t.strictSame([site.outcome(2), site.serving()], ['undone', 'web:1']);
  },
);

t.test(
  'a restore on an older image gives migrated data to the older program only with consent',
  async (t) => {
    let clusterId = 'one';
    const site = await simulateSite(t, [db('db:1')], { clusterId: () => clusterId });
    const first = site.offered;
    site.offer(2, [db('db:2'), jobOf('migrate', 'migrate:2')]);
    await site.reaches(2, 'passed');
    for (const version of [3, 4]) {
      site.offer(version, [db('db:2')]);
      await site.reaches(version, 'passed');
    }
    clusterId = 'two';
    site.offered = first;
    site.term.abort();
    await site.wait(40);
    t.equal(site.applied.at(-1), 'shop 4');
    t.match(await site.problems(), [
      { title: /stays at shop 4, because Job default.migrate/, advice: /--force/ },
    ]);
    await site.ask('rollback', true);
    await site.reaches(1, 'passed');
    t.equal(site.applied.at(-1), 'shop 1');
  },
);

t.test('a release that cannot be stored is shown, and continues when there is space', async (t) => {
  let shown: readonly object[] = [];
  const show = (_: string, problems: readonly object[]): void => {
    shown = problems;
  };
  const site = await simulateSite(t, [], { show });
  site.isFull = true;
  site.offer(2, [objectOf('ConfigMap', 'new')]);
  await site.wait(70);
  t.match(shown, [{ code: 'ReleaseWaiting', title: /shop 2/, advice: /the datastore is full/ }]);
  site.isFull = false;
  await site.reaches(2, 'passed');
  t.strictSame(shown, []);
});

t.test('a release with an earlier runOrigin repeats no Job or hook, and can be undone', async (t) => {
  const objects = [
    inChart(workloadOf('Deployment', 'web', 'web:1')),
    inChart(jobOf('hook', 'seed:1'), 'pre-install,pre-upgrade'),
    jobOf('seed', 'seed:1'),
  ];
  const site = await simulateSite(t, objects);
  const jobs = async () =>
    (await site.client.list({ ...resources.jobs, namespace: '' })).items.map(({ metadata }) => metadata.uid);
  const before = await jobs();
  t.equal(before.length, 2);
  site.offer(2, objects);
  site.offered = { ...site.offered, runOrigin: 'shop 1' };
  await site.reaches(2, 'passed');
  await site.ask('rollback');
  await site.reaches(2, 'undone');
  t.strictSame(await jobs(), before);
});

t.test('the first release goes on as soon as its slow hook has ended', async (t) => {
  const site = await simulateSite(t, [
    inChart(db('db:1')),
    inChart(jobOf('migrate', 'slow:280'), 'pre-install'),
  ]);
  await until('the hook has ended', () => site.pods.runs.length > 0, 400);
  await site.wait(10);
  t.equal(site.serving(), 'db:1');
});
