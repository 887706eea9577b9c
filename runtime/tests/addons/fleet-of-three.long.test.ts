/** Two local clusters as sites of one fleet, with SeaweedFS as its bucket. */

import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { openBucket } from '../../../image/fleet/sites/fleet-directory.ts';
import { manifestOf, openDesk } from '../../../image/fleet/sites/testing/desk.ts';
import { bucketKey, startSeaweed, withSeaweed } from '../../../image/fleet/testing/seaweed.ts';
import { addresses } from '../../../image/local/up/cluster-plan.ts';
import { listenIn, relayTo } from '../../../image/local/up/testing/site-links.ts';
import { type UpCluster, upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { realClock } from '../../base/clock.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import { Bucket, locationSchema } from '../../components/bucket/bucket.ts';
import { rulesOf } from '../../components/manifests/testing/releases.ts';
import { until } from '../../testing/until.ts';

const timeout = 1_200_000;
const sitePort = 8333;
t.setTimeout(timeout);

t.test('a fleet of two sites', { skip: withNodes.skip || withSeaweed.skip, timeout }, async (t) => {
  const [oslo, rome] = [await upCluster(t, 3, 'oslo'), await upCluster(t, 1, 'rome')];
  const inNetwork = ({ network }: UpCluster) => ['nsenter', '--target', String(network.host.pid), '--net'];
  const address = `s3:http://${addresses.switch}:${sitePort}/shops/fleet`;
  const { trivet, write, read, at, keyIn } = await openDesk(t.testdir(), address, inNetwork(oslo));
  t.match(await trivet('fleet add oslo --label region=north'), /^0 /);
  t.match(await trivet('fleet add rome --label region=south'), /^0 /);
  const identities = ['oslo', 'rome'].flatMap(
    (name) => JSON.parse(read(`site-${name}/seaweedfs.json`)).identities,
  );
  const port = await startSeaweed(t, '127.0.0.1', undefined, identities);
  const bucket = locationSchema.parse({ address: `s3:http://127.0.0.1:${port}/shops/fleet` });
  await until('the bucket is made', () =>
    openBucket({ bucket }, bucketKey).send({ method: 'PUT', path: null, maxBytes: 999 }),
  );
  for (const site of [oslo, rome])
    await listenIn(t, site.network.host, { host: addresses.switch, port: sitePort }, relayTo(port));
  const onSite = (site: UpCluster, words: string) =>
    trivet(`${words} --server ${addresses.ofNode(0)} --keys ${site.paths.keys}`, inNetwork(site));
  const untilPrints = (words: string, pattern: RegExp) =>
    until(
      `${words} prints ${pattern}`,
      () => trivet(words).then((text) => (pattern.test(text) ? text : Promise.reject(text))),
      120,
    );
  const step = (name: string, body: (t: Test) => Promise<void>) =>
    t.passing() && t.test(name, { timeout }, body);

  await step('both sites report', async (t) => {
    for (const [name, site] of Object.entries({ oslo, rome })) {
      await site.kubectl(['apply', '-f', at(`site-${name}/${name}/site-key.yaml`)]);
      t.match(await onSite(site, 'enable fleet --set intervalSeconds=10'), /^0 fleet /);
      // A blank site first looks for its backups.
      await until('the addon runs', async () => /fleet +running/.test(await onSite(site, 'addons')), 90);
    }
    t.comment(await untilPrints('fleet status', /2 healthy/));
  });

  await step('a site’s credential reaches only its own files, even with a clock in 1970', async (t) => {
    const own = new Bucket(bucket, keyIn('site-rome/rome').credential, {
      clock: { ...realClock, wallNow: () => 0 },
    });
    t.ok(await own.get('reports/rome.report', 65_536));
    t.match(await trivet('fleet check site-rome'), /^0 .*for 1 of 1 site/s);
    await t.rejects(own.get('reports/oslo.report', 65_536), /403/);
    for (const file of ['reports/oslo.report', 'reports/rome-2.report', 'orders/rome.request'])
      await t.rejects(own.put(file, Buffer.from('x')), /403/);
  });

  await step('the folder of a label reaches only its site', async (t) => {
    write({
      'fleet/all/menu.yaml': manifestOf('ConfigMap', 'menu', 'bread'),
      'fleet/sites/rome/menu.yaml': manifestOf('ConfigMap', 'menu', 'pasta'),
      'fleet/labels/region=north/settings.yaml': 'updates: { timeZone: Europe/Oslo }',
      'fleet/labels/region=north/till.yaml': manifestOf('Secret', 'till', 'sesame'),
    });
    t.match(await trivet('fleet apply'), /^0 .*for 2 of 2 sites/s);
    await untilPrints('fleet status --json', /("revision": \d+,\s+"isApplied": true.*){2}/s);
    t.match(await onSite(oslo, 'config settings'), /Europe\/Oslo/);
    t.match(await onSite(rome, 'config settings'), /^0 (?!.*timeZone)/s);
    const values = ['get', 'configmaps,secrets', '-o', 'jsonpath={..value}'];
    t.equal(await oslo.kubectl(values), `bread ${btoa('sesame')}`);
    t.equal(await rome.kubectl(values), 'pasta');
  });

  await step('a revision whose settings crash an addon is rolled back and reported', async (t) => {
    const rules = JSON.stringify(rulesOf({ trialSeconds: 20, stableSeconds: 10 }));
    const publish = (port: number, menu: string) => {
      write({
        'fleet/sites/rome/rules.yaml': rules,
        'fleet/sites/rome/menu.yaml': manifestOf('ConfigMap', 'menu', menu),
        'fleet/sites/rome/settings.yaml': `addons: { dashboard: { port: ${port} } }`,
      });
      return trivet('fleet apply');
    };
    t.match(await publish(8443, 'pasta'), /^0 /);
    await untilPrints('fleet status', /2 healthy/);
    t.match(await publish(10_250, 'pizza'), /^0 /);
    t.match(await untilPrints('fleet show rome', /was rolled back/), /was rolled back\..*dashboard/s);
    await until('the addon runs', async () => /dashboard +running/.test(await onSite(rome, 'addons')), 90);
    t.equal(await rome.kubectl(['get', 'configmap', 'menu', '-o', 'jsonpath={..value}']), 'pasta');
    t.match(await publish(8444, 'pizza'), /^0 /);
    await untilPrints('fleet status', /2 healthy/);
  });

  await step('a requested support bundle arrives', async (t) => {
    t.match(await trivet('fleet request oslo support-bundle --machine node-2'), /^0 /);
    await untilPrints('fleet bundle oslo --out bundle.tgz', /^0 /);
    t.match(gunzipSync(readFileSync(at('bundle.tgz'))).toString(), /"self": {[^}]*"name": "node-2"/);
  });

  await step('all machines of a site take a new key', async (t) => {
    t.match(await trivet('fleet rotate site-key oslo'), /^0 /);
    await untilPrints('fleet keys sync', /oslo: The rotation is finished/);
    t.match(await trivet('fleet request oslo unpin --machine node-3 --wait'), /^0 .*no longer pinned/s);
  });

  await step('a requested backup is made', async (t) => {
    await runScript(oslo.nodes[0]!.host, 'mkdir /mnt/usb && mount -t tmpfs tmpfs /mnt/usb');
    t.match(await onSite(oslo, 'enable backup --set repository=node-1:/mnt/usb'), /^0 /);
    await untilPrints('fleet show oslo', /Last backup +\d/);
    t.match(await trivet('fleet request oslo backup --wait'), /^0 .*The backup \w+ is complete/s);
  });

  await step('status shows a lost machine', async (t) => {
    await oslo.nodes[2]!.stop();
    t.match(await untilPrints('fleet status', /oslo.*node-3 is offline/), /1 healthy/);
    t.comment(await trivet('fleet show oslo'));
  });
});
