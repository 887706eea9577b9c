/** Two operators do the nine daily jobs of a fleet with the manual's commands (docs/fleet.md). */
import { spawnSync } from 'node:child_process';
import t, { type Test } from 'tap';
import { withMinio } from '../../../image/fleet/sites/testing/minio.ts';
import {
  debugBehindNat,
  giveValues,
  releaseInWaves,
  undoImage,
  undoManifests,
} from '../../../image/local/up/testing/daily-jobs/application-jobs.ts';
import {
  addColleague,
  removeColleague,
  returnAfterRotations,
  rotateLeaked,
} from '../../../image/local/up/testing/daily-jobs/key-jobs.ts';
import {
  bucketHost,
  openShops,
  type Shops,
  siteNames,
} from '../../../image/local/up/testing/daily-jobs/open-shops.ts';
import { withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);
const lacksSops = spawnSync('sh', ['-c', 'command -v sops']).status !== 0;
const skip = withNodes.skip || withMinio.skip || (lacksSops && 'needs sops in the PATH');

const jobs = {
  'a colleague joins': addColleague,
  'each site gets its own values and Secrets': giveValues,
  'a release and its container image reach one site, and then all': releaseInWaves,
  'a bad release stops at its canary, and older manifests come back': undoManifests,
  'the release of a system image is undone': undoImage,
  'operators debug behind NAT': debugBehindNat,
  'a leaked credential and a stolen site key are replaced': rotateLeaked,
  'a colleague who has left can neither command a site nor read it': removeColleague,
  'a site returns after every key was rotated': returnAfterRotations,
};

t.test('a team runs two shops', { skip, timeout }, async (t) => {
  const shops = await openShops(t);
  await createFleet(t, shops);
  // Later jobs run after a failure too, so that one run shows all faults.
  for (const [name, job] of Object.entries(jobs))
    await t.test(name, { timeout }, async (t) => {
      for (const operator of [shops.ada, shops.bob]) operator.pull();
      await job(t, shops);
    });
  const { sent, lost } = await shops.link.countFrames();
  t.ok(lost > sent / 100, `the link has lost ${lost} of ${sent} frames`);
});

async function createFleet(t: Test, shops: Shops): Promise<void> {
  const { ada, minio, rome } = shops;
  const pings = await runScript(rome.nodes[0]!.host, `ping -c 5 ${bucketHost}`);
  t.ok(Number(/max = ([\d.]+)/.exec(pings)?.[1]) >= 600, `the link is slow: ${pings.split('\n').at(-1)}`);
  await ada.run(`fleet create s3:https://${bucketHost}/shops --ca ../ca.crt`);
  ada.shell('mv fleet/recovery.key ..');
  ada.write({
    'sites.csv': `site,machines,label region,value sign\noslo,1,north,"Kari's ""Kiosk"": $(PIN)"\nrome,1,south,Da Luca\n`,
  });
  await ada.run('factory batch site.yaml --sites sites.csv --out batch-1');
  await minio.register(ada.at('batch-1'));
  t.match(await ada.run('fleet check batch-1'), /is confined, for 2 of 2 sites/);
  for (const name of siteNames) {
    const { kubectl, endpoints, paths } = shops[name];
    await kubectl(['apply', '-f', ada.at(`batch-1/${name}/site-key.yaml`)]);
    const server = `--server 127.0.0.1:${endpoints[0]?.peerPort} --keys ${paths.keys}`;
    t.match(await ada.trivet(`enable fleet --set intervalSeconds=10 ${server}`, []), /^0 /);
  }
  ada.write({ 'fleet/all/settings.yaml': 'addons: { fleet: { intervalSeconds: 10 } }' });
  for (const name of siteNames) await ada.untilReport(name, Boolean);
  t.match(await ada.change('fleet keys sync'), /oslo, rome: The machines are pinned/);
}
