import t from 'tap';
import { clock } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { beginScheduled } from '../state/requests.ts';
import { jobOf, workloadOf } from '../testing/releases.ts';
import { simulateSite } from '../testing/simulated-site.ts';

t.setTimeout(300_000);

const web = (image: string) => workloadOf('Deployment', 'web', image);
const closed = 'The window is closed.';

t.test('a release waits for the window, and its trial and rollback outlast the window', async (t) => {
  const site = await simulateSite(t, [web('web:1')]);
  site.closedWindow = closed;
  site.offer(2, [web('crash:2')]);
  await site.wait(200);
  t.same(site.applied, ['shop 1']);
  t.match(await site.problems(), [{ code: 'ReleaseScheduled', severity: 'info', advice: closed }]);
  t.match((await site.ask('status')).lists, [{ schedule: `The release of shop 2 is scheduled. ${closed}` }]);
  const { writes } = site;
  await site.wait(700);
  t.equal(site.writes, writes, 'the wait writes nothing');
  site.closedWindow = null;
  await site.reaches(2, 'trial');
  await site.wait(10);
  site.closedWindow = closed;
  site.offer(3, [web('web:3')]);
  await site.reaches(2, 'undone');
  await site.wait(100);
  t.same(
    site.applied,
    ['shop 1', 'shop 2', 'shop 1'],
    'the next release neither begins nor holds the trial up',
  );
  t.same(await beginScheduled(site.client), ['shop 3']);
  await site.reaches(3, 'passed');
  t.same(await site.problems().then((all) => all.filter(({ code }) => code === 'ReleaseScheduled')), []);
});

t.test('a site that was off in all windows of a week warns, also if newer releases follow', async (t) => {
  const site = await simulateSite(t, [web('web:1')]);
  const { wallNow } = clock;
  t.teardown(() => void Object.assign(clock, { wallNow }));
  site.closedWindow = closed;
  for (const [day, code] of [
    [0, 'ReleaseScheduled'],
    [7, 'ReleaseScheduled'],
    [9, 'ReleaseOverdue'],
  ] as const) {
    Object.assign(clock, { wallNow: () => wallNow() + day * 86_400_000 });
    site.offer(day + 2, [web(`web:${day + 2}`)]);
    await site.wait(100);
    t.match(await site.problems(), [{ code, severity: day === 9 ? 'warning' : 'info' }]);
  }
  site.closedWindow = null;
  await site.reaches(11, 'passed');
  t.same(await site.problems(), []);
});

t.test('the previous manifests return at once, but the newer ones then wait again', async (t) => {
  const site = await simulateSite(t, [web('web:1')]);
  for (const version of [2, 3]) {
    site.offer(version, [web(`web:${version}`)]);
    await site.reaches(version, 'passed');
  }
  site.closedWindow = closed;
  site.offer(4, [web('web:2')]);
  await site.reaches(4, 'passed');
  site.offer(5, [web('web:3')]);
  await site.wait(100);
  t.equal(site.serving(), 'web:2');
});

t.test('a release that is still being prepared when the window closes waits for the next one', async (t) => {
  const backups = Promise.withResolvers<void>();
  let count = 0;
  const backUp = () => {
    count += 1;
    return backups.promise;
  };
  const site = await simulateSite(t, [web('web:1')], { backUp });
  site.offer(2, [web('web:2')], { backupFirst: true });
  await site.reaches(2, 'trial');
  site.closedWindow = closed;
  await site.wait(10);
  backups.resolve();
  await site.wait(100);
  t.equal(site.serving(), 'web:1');
  site.closedWindow = null;
  await site.reaches(2, 'passed');
  t.equal(count, 2, 'the backup is made again');
});

t.test('the repair of a stopped release does not wait', async (t) => {
  const site = await simulateSite(t, [web('web:1')]);
  site.offer(2, [web('crash:2'), jobOf('migrate', 'migrate:2')]);
  await site.reaches(2, 'stopped');
  site.closedWindow = closed;
  site.offer(3, [web('web:3')]);
  await site.reaches(3, 'passed');
  t.equal(site.serving(), 'web:3');
});
