import t, { type Test } from 'tap';
import { servePuts } from '../../../../runtime/components/bucket/testing/put-server.ts';
import { TestCluster } from '../../../../runtime/components/fleet/testing/test-cluster.ts';
import { addSites } from '../add-sites.ts';
import { readFleet } from '../fleet-directory.ts';
import { readSites } from '../read-sites.ts';
import { openTeam } from './testing/test-team.ts';

t.setTimeout(300_000);
const keepCredentials = true;

/** Two checkouts of a fleet whose sites have reported. */
async function openBranches(t: Test) {
  const team = await openTeam(t);
  const { owner, cluster, at, keyIn } = team;
  const [oslo, rome] = [cluster('oslo'), cluster('rome')];
  for (const site of [oslo, rome]) await site.run();
  await owner.run('keys sync');
  const branch = owner.leak('fleet.key').pull(owner, 'reports.key');
  const addParis = async () => {
    await addSites(readSites('site\nparis', '').sites, { directory: branch.directory, out: at('more') });
    const paris = new TestCluster(at('paris'), keyIn('more/paris'));
    await paris.run();
    return paris;
  };
  const mergeParis = async () => {
    const [own, other] = [await readFleet(owner.directory), await readFleet(branch.directory)];
    await owner.edit({ sites: [...own.sites, other.sites.at(-1)] });
  };
  return { ...team, oslo, rome, branch, addParis, mergeParis };
}

t.test('two checkouts cannot move different sites to different buckets', async (t) => {
  const { owner, branch } = await openBranches(t);
  await owner.run('rotate bucket oslo', { to: (await servePuts(t)).address, keepCredentials });
  await t.rejects(
    branch.run('rotate bucket rome', { to: (await servePuts(t)).address, keepCredentials }),
    /git pull/,
  );
});

t.test('a site that another branch has added during a move follows without a visit', async (t) => {
  const { owner, oslo, rome, server, addParis, mergeParis } = await openBranches(t);
  const [paris, move] = [await addParis(), { to: (await servePuts(t)).address, keepCredentials }];
  await owner.run('rotate bucket', { ...move, all: true });
  for (const site of [oslo, rome]) await site.run();
  t.match(await owner.run('keys sync'), /All sites have moved/);
  await mergeParis();
  t.match(await owner.run('keys'), /paris: The site has missed a move.*rotate bucket SITE --to/);
  await owner.run('rotate bucket paris', move);
  await paris.run();
  t.match(await owner.run('keys sync'), /All sites have moved/);
  server.refuse = () => 403;
  for (const [name, site] of Object.entries({ oslo, paris })) {
    await owner.send('configuration', 5, { name });
    await site.run();
    t.equal(await owner.sees(name), 5, name);
  }
});

t.test('a site that arrives while the goal is corrected goes on to the right bucket', async (t) => {
  const { owner, oslo } = await openBranches(t);
  const [wrong, right] = [await servePuts(t), await servePuts(t)];
  await owner.run('rotate bucket oslo', { to: wrong.address, keepCredentials });
  await oslo.run();
  // The command looks for the report a moment before the site writes it.
  t.ok(wrong.files.delete('reports/oslo.report'));
  await owner.run('rotate bucket oslo', { to: right.address, keepCredentials });
  await owner.send('configuration', 5);
  await oslo.run();
  t.equal(await owner.sees(), 5);
});

t.test('an interrupted rotation does not bury the site key of a checkout with a slower clock', async (t) => {
  const { owner, branch, oslo, server, at } = await openBranches(t);
  server.refuse = (method, path) => (method === 'PUT' && path.endsWith('.configuration') ? 503 : null);
  const { now } = Date;
  const clock = t.capture(Date, 'now', () => now() + 20_000);
  await t.rejects(branch.run('rotate credential oslo', { out: at('new') }), /keys sync/);
  clock.restore();
  server.refuse = () => null;
  await owner.run('rotate site-key oslo');
  await oslo.run();
  await t.rejects(branch.run('keys sync'), /git pull/);
  await owner.send('configuration', 5);
  await oslo.run();
  t.equal(await owner.sees(), 5);
});

t.test('a site key outlasts a new fleet key from another branch', async (t) => {
  const { owner, branch, addParis, mergeParis } = await openBranches(t);
  const paris = await addParis();
  await branch.run('rotate site-key paris');
  await owner.run('rotate fleet-key');
  await mergeParis();
  await t.rejects(owner.run('keys sync'), /keys sync paris --force/);
  await owner.run('keys sync paris', { force: true });
  await owner.send('configuration', 5, { name: 'paris' });
  await paris.run();
  t.equal(await owner.sees('paris'), 5);
});
