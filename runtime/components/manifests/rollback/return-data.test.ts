import t from 'tap';
import { type ResourceName, resources } from '../../../kubernetes/client/object-ref.ts';
import { until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { isLongRun } from '../../../testing/long-run.ts';
import { rulesOf, workloadOf, writerOf } from '../testing/releases.ts';
import { releaseOf, simulateData } from '../testing/simulated-data.ts';
import { readRules } from '../trial/read-rules.ts';

t.setTimeout(600_000);

const undoData = { undoData: true };
const withData = 'rollback --with-data';

for (const period of isLongRun ? [Infinity, 2, 3, 4, 5] : [3])
  t.test(
    `a failed migration goes back with its data, with a new leader every ${period} writes`,
    async (t) => {
      const site = await simulateData(t);
      site.chooseFault = () => (site.writes % period === 0 ? 'leader' : null);
      site.offer(2, releaseOf(2, 'crash', 'migrate'), undoData);
      const onOldData = new Set<string>();
      const isBack = async () => {
        if ((await site.volume()) !== 'first') for (const image of await site.readers()) onOldData.add(image);
        else if (site.pods.runs.length > 0 && site.applied.at(-1) === 'shop 1') onOldData.add('too early');
        return site.outcome(2) === 'undone';
      };
      await until('the release is undone', isBack, 900);
      await site.wait(10);
      t.strictSame([...onOldData].sort(), ['db:1', 'web:1']);
      t.equal(site.serving(), 'db:1 web:1 web:1');
      t.equal(await site.volume(), `copy-${site.room.copies}`);
      t.strictSame(await site.claimNames(), ['data']);
      t.has(await site.client.get({ ...resources.persistentVolumes, namespace: '', name: 'first' }), {
        spec: { persistentVolumeReclaimPolicy: 'Retain' },
        status: { phase: 'Released' },
      });
      t.match(await site.problems(), [
        {
          code: 'ReleaseUndone',
          advice: /has its data of \d\S+ again. The newer data stays/,
          log: /crash:2/,
        },
      ]);
    },
  );

t.test('with snapshotFirst, only a command turns the data back, also behind a repair', async (t) => {
  const site = await simulateData(t);
  await t.rejects(site.ask(withData), /no snapshots from before the release of shop 1/);
  site.offer(2, releaseOf(2, 'crash', 'migrate'), { snapshotFirst: true });
  await site.reaches(2, 'stopped');
  t.match(await site.problems(), [
    { advice: /data of \d\S+, and lose all writes since, run "trivet update rollback image --with-data"/ },
  ]);
  site.offer(3, releaseOf(3, 'crash'), undoData);
  await site.reaches(3, 'stopped');
  t.equal(await site.volume(), 'first');
  await t.rejects(site.ask('rollback'), /add --with-data/);
  await site.ask(withData);
  await site.reaches(3, 'undone');
  t.strictSame([await site.volume(), site.serving()], ['copy-1', 'db:1 web:1 web:1']);
});

t.test('a release that has passed keeps its snapshots until the next one passes', async (t) => {
  const site = await simulateData(t);
  for (const version of [2, 3]) {
    site.offer(version, releaseOf(version, 'web'), undoData);
    await site.reaches(version, 'passed');
  }
  t.strictSame(await site.claimNames(), ['copy-2', 'data']);
  await t.rejects(site.ask('rollback'), /may have changed its data/);
  await site.ask(withData);
  await site.reaches(3, 'undone');
  t.strictSame([await site.volume(), site.serving()], ['copy-2', 'db:2 web:2 web:2']);
});

t.test('a release waits for room, and stops if its snapshot is gone', async (t) => {
  const site = await simulateData(t);
  site.room.isFull = true;
  site.offer(2, releaseOf(2, 'crash', 'migrate'), undoData);
  await site.wait(100);
  t.match((await site.ask('status')).lists[0]?.verdicts.at(-1), { outcome: 'trial', reason: /has no room/ });
  t.equal(site.serving(), 'db:1 web:1 web:1');
  site.room.isFull = false;
  await until('the migration has run', () => site.pods.runs.length > 0, 300);
  await site.client.remove({ ...resources.persistentVolumeClaims, namespace: 'default', name: 'copy-1' });
  await site.reaches(2, 'stopped');
  t.match(await site.problems(), [
    { advice: /not rolled back, because the snapshot of default.data is gone/ },
  ]);
  await t.rejects(site.ask(withData), /the snapshot of default.data is gone/);
  t.equal(await site.volume(), 'first');
});

t.test('a bystander costs no writes, not even after a retry', async (t) => {
  const site = await simulateData(t);
  await site.client.create(resources.deployments as ResourceName, {
    ...workloadOf('Deployment', 'mine', 'mine:1'),
    metadata: { name: 'mine', namespace: 'default' },
  });
  await site.wait(10);
  site.offer(2, releaseOf(2, 'web'), { ...undoData, stableSeconds: 30 });
  await until('the release is applied', () => site.applied.includes('shop 2'));
  site.pods.broken.add('mine:1');
  await site.reaches(2, 'stopped');
  site.pods.broken.add('web:2');
  await site.ask('retry');
  await site.reaches(2, 'trial');
  await site.reaches(2, 'stopped');
  t.equal(await site.volume(), 'first');
});

t.test('the claims that a failed release has added go with its data', async (t) => {
  const site = await simulateData(t);
  site.offer(2, [...releaseOf(2, 'crash'), await site.addClaim('added')], undoData);
  await site.reaches(2, 'undone');
  t.strictSame(await site.claimNames(), ['data']);
  t.has(await site.client.get({ ...resources.persistentVolumes, namespace: '', name: 'added' }), {
    status: { phase: 'Released' },
  });
});

t.test('a clone is copied after its source’s writer has ended, and is not used again later', async (t) => {
  const site = await simulateData(t);
  const clone = await site.addClaim('clone', { dataSource: { kind: 'PersistentVolumeClaim', name: 'data' } });
  const moved = (image: string) => [
    clone,
    workloadOf('Deployment', 'new', '', writerOf('new', image, 'clone')),
  ];
  site.offer(2, moved('crash:2'));
  await until('the new writer exists', async () => (await site.readers()).includes('crash:2'));
  t.notOk((await site.readers()).includes('db:1'));
  await site.reaches(2, 'undone');
  site.offer(3, moved('db:3'));
  await site.reaches(3, 'undone');
  t.match((await site.problems())[0], {
    advice: /clone default.clone, which lacks what was written to default.data/,
  });
});

t.test('undoData excludes the rule undo, and leaves no trace in other rules', async (t) => {
  t.match(readRules([rulesOf({ ...undoData, undo: 'always' })]).fault, /rules.undoData: .* remove "undo"/);
  t.notMatch(JSON.stringify(readRules([rulesOf({})]).rules), /undoData|snapshotFirst/);
});
