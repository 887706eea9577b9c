import t, { type Test } from 'tap';
import { compareReleases } from '../../../cluster/backup/saved-release.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { imageInventory } from '../apply/inventory.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import { readAppliedReleases } from '../state/applied-releases.ts';
import { dropReleasesExcept, removeTrial } from '../state/stored-trial.ts';
import { jobOf, objectOf, workloadOf } from '../testing/releases.ts';
import { simulateSite } from '../testing/simulated-site.ts';

t.setTimeout(300_000);

const db = (image: string) => workloadOf('Deployment', 'db', image);
const spare = [db('db:1'), jobOf('migrate', 'migrate:1')];

/** Version 2 has passed without a Job or a rule, so nothing says that it has changed the data. */
async function siteOfVersion2(t: Test) {
  let clusterId = 'one';
  const site = await simulateSite(t, [db('db:1')], { clusterId: () => clusterId });
  site.offer(2, [db('db:2'), objectOf('Secret', 'added')]);
  await site.reaches(2, 'passed');
  const restoreOn = async (offered: ManifestList): Promise<void> => {
    clusterId = 'two';
    site.offered = offered;
    site.term.abort();
    await site.wait(40);
  };
  const isUntouched = async () =>
    site.serving() === 'db:2' &&
    (await site.has(resources.secrets, 'added')) &&
    !(await site.has(resources.jobs, 'migrate'));
  return { site, restoreOn, isUntouched, saved: site.offered };
}

for (const [title, origin, version] of [
  ['an older image', 'shop 1.5', '1.5'],
  ['another image with a higher version', 'bar 9', '9'],
  ['other manifests of the same version', 'shop 2', '2'],
  ['another recipe of a local cluster', 'the recipe (1)', undefined],
] as const)
  t.test(`a restore on ${title} prunes nothing and runs no Job without consent`, async (t) => {
    const { site, restoreOn, isUntouched } = await siteOfVersion2(t);
    await restoreOn({ origin, version, objects: spare });
    t.ok(await isUntouched());
    t.match(await site.problems(), [{ title: /stays at shop 2, because the data/, advice: /--force/ }]);
    await t.rejects(site.ask('rollback'), /--force/);
    await site.ask('rollback', true);
    await site.wait(60);
    t.equal(site.serving(), 'db:1');
    t.strictSame(await site.problems(), []);
  });

t.test('the release also stays if the Nodes of the old machines offer it at first', async (t) => {
  const { site, restoreOn, isUntouched, saved } = await siteOfVersion2(t);
  await restoreOn(saved);
  await restoreOn({ origin: 'shop 1', version: '1', objects: spare });
  t.ok(await isUntouched());
  t.match(await site.problems(), [{ title: /stays at shop 2/, advice: /--force/ }]);
});

t.test('the release also stays after a restore without Secrets', async (t) => {
  const { site, restoreOn, isUntouched } = await siteOfVersion2(t);
  await dropReleasesExcept(site.client, imageInventory, []);
  await restoreOn({ origin: 'shop 1', version: '1', objects: spare });
  t.ok(await isUntouched());
  t.match(await site.problems(), [{ title: /stays at shop 2/, advice: /--force/ }]);
  site.offer(3, [db('db:3')]);
  await site.reaches(3, 'passed');
  t.equal(site.serving(), 'db:3');
});

t.test('an update of the machines ends the wait', async (t) => {
  const { site, restoreOn, saved } = await siteOfVersion2(t);
  await restoreOn({ origin: 'shop 1', version: '1', objects: spare });
  await restoreOn(saved);
  t.strictSame(await site.problems(), []);
  site.offer(3, [db('db:3')]);
  await site.reaches(3, 'passed');
});

t.test('a backup of a version without trials keeps its release on an older image', async (t) => {
  const { site, restoreOn, isUntouched, saved } = await siteOfVersion2(t);
  await removeTrial(site.client, imageInventory);
  site.earlier = saved;
  await restoreOn({ origin: 'shop 1', version: '1', objects: spare });
  t.ok(await isUntouched());
});

t.test('a backup names the applied release, and a rollback makes the site older than it', async (t) => {
  const { site } = await siteOfVersion2(t);
  const [saved] = await readAppliedReleases(site.client);
  t.has(saved, { list: 'image', origin: 'shop 2', version: '2', namespaces: ['default'] });
  await site.ask('rollback');
  await site.reaches(2, 'undone');
  const [present] = await readAppliedReleases(site.client);
  t.equal(compareReleases(present!, saved!), 'older');
  t.equal(compareReleases({ ...present!, version: null }, { ...saved!, version: null }), 'older');
});

t.test('a restore does not apply a release that was rolled back', async (t) => {
  const { site, restoreOn, isUntouched } = await siteOfVersion2(t);
  site.offer(3, [db('crash:3')]);
  await site.reaches(3, 'undone');
  await restoreOn(site.offered);
  t.ok(await isUntouched());
  t.equal(site.outcome(3), 'undone');
});
