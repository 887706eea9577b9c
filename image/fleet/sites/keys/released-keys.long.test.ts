/** Opens a fleet's folder and a site's records that the source of version 0.3.0 has made. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { openKeeper } from '../../../../runtime/components/manifests/testing/open-keeper.ts';
import { checkout } from '../../../base/checkout.ts';
import { openTeam } from './testing/test-team.ts';

const timeout = 600_000;
t.setTimeout(timeout);
const archive = spawnSync('git', ['archive', '4475c1f', 'runtime', 'image', 'package.json'], {
  cwd: checkout,
  maxBuffer: 2 ** 28,
});
const skip = archive.status !== 0 && 'needs the history of the repository';

t.test('a site and a directory of 0.3.0 open after the update', { skip, timeout }, async (t) => {
  using source = mkdtempDisposableSync(`${tmpdir()}/released-`);
  execFileSync('tar', ['-xC', source.path], { input: archive.stdout });
  symlinkSync(`${checkout}/node_modules`, `${source.path}/node_modules`);
  const ofSite = [
    'site-identity',
    'own-objects',
    'orders/fetch-order',
    'format/orders',
    'reports/reporter',
    'testing/reports',
  ];
  const files = [
    'image/sites/change-fleet',
    'image/sites/add-sites',
    ...ofSite.map((name) => `runtime/components/fleet/${name}`),
  ];
  const old = Object.assign(
    {},
    ...(await Promise.all(files.map((file) => import(`${source.path}/${file}.ts`)))),
  );
  const { owner, hire, cluster, at } = await openTeam(t, old);
  const { client } = await openKeeper(t);
  const oslo = Object.assign(cluster('oslo'), { client });
  /** Returns the revision that 0.3.0 finds in the cluster, and the number of the request. */
  const runOld = async () => {
    const context = oslo.contextOf('node-1');
    const identity = new old.SiteIdentity(context, client);
    await identity.refresh();
    const { site } = identity;
    const known = (await old.readAccepted(client, site.key))?.revision ?? 0;
    const { manifests, ...about } = (await old.fetchOrder(site, 'configuration', old.configurationSchema))
      .content;
    if (about.revision > known)
      await old
        .openAccepted(client)
        .write({ ...about, signingKey: site.key.signingKey }, gzipSync(manifests));
    await identity.refresh();
    const state = old.healthyReport('oslo', { configuration: { revision: about.revision, isApplied: true } });
    await new old.Reporter(context.clock, () => 900).offer(site, state, identity.readers);
    return [known, (await old.fetchOrder(site, 'request', old.requestSchema)).content.number];
  };

  await owner.send('configuration', 5);
  await owner.send('request', 1);
  t.strictSame(await runOld(), [0, 1]);
  const ada = await hire('ada', 'publisher');
  for (const what of ['site-key oslo', 'fleet-key'])
    await t.rejects(owner.run(`rotate ${what}`), /Update it to 0\.5\.0/);
  await owner.send('configuration', 6);
  t.strictSame(await runOld(), [5, 1]);
  t.equal(await ada.sees(), 6);

  await oslo.run();
  await owner.run('rotate site-key oslo');
  await owner.run('rotate credential oslo', { out: at('new') });
  await owner.run('rotate fleet-key');
  t.equal(await oslo.run(), null);
  t.match(await owner.run('keys sync'), /oslo: The rotation is finished/);

  await ada.pull(owner).send('configuration', 7);
  await oslo.run();
  t.equal(await owner.sees(), 7);
});
