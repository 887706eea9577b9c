/** Takes images from the operator's computer through the bucket to the whole addon on three machines. */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { serve } from '../../../../runtime/base/http/testing/servers.ts';
import { servePuts } from '../../../../runtime/components/bucket/testing/put-server.ts';
import {
  type FleetImage,
  partBytes,
  pathOfPart,
  sealPart,
} from '../../../../runtime/components/fleet/format/images.ts';
import { readIndex } from '../../../../runtime/components/fleet/images/download-blob.ts';
import { runSite } from '../../../../runtime/components/fleet/testing/run-site.ts';
import { blobOf } from '../../../../runtime/components/images/manifest.ts';
import { fleetInventory } from '../../../../runtime/components/manifests/apply/inventory.ts';
import { trialStateIn } from '../../../../runtime/components/manifests/state/stored-trial.ts';
import { trialRef } from '../../../../runtime/components/manifests/state/verdicts.ts';
import { resources } from '../../../../runtime/kubernetes/client/object-ref.ts';
import { until } from '../../../../runtime/testing/until.ts';
import { addImage, writeIndex } from '../../../builder/containers/testing/write-layout.ts';
import { readFleet } from '../fleet-directory.ts';
import { publishConfiguration } from '../publish-configuration.ts';
import { makeOneSite } from '../testing/one-site.ts';
import { addImages } from './add-images.ts';
import { readImageList, writeImageList } from './image-list.ts';
import { pruneImages } from './prune-images.ts';

t.setTimeout(240_000);
const bucket = Object.assign(await servePuts(t), { isListing: true });
const { directory, access, key } = await makeOneSite(t, `s3:${bucket.address}`);
const site = await runSite(t, key.text);
const [layout, base, ofArm] = [`${directory}-layout`, randomBytes(2.5 * partBytes), randomBytes(99)];
const plain = { isDryRun: false, force: false, warn: () => {} };
const menu = { ...resources.configMaps, namespace: 'shop', name: 'menu' };
const applied = async () => (await site.client.find(menu))?.data?.image;
const pinned = (name: string) =>
  `${name}@${readImageList(directory).find((one) => one.name.endsWith(`/${name}`))?.digest}`;
const eventually = (what: string, test: () => unknown) => until(what, () => site.tick(300).then(test));
const untilProblem = (pattern: RegExp) =>
  eventually(`${pattern}`, () => pattern.test(JSON.stringify(site.machines.get('oslo-1')!.problems!())));
const untilPassed = (name: string) =>
  eventually(name, async () => {
    const state = trialStateIn(await site.client.find(trialRef(fleetInventory)));
    return (
      state?.good.images.includes(pinned(name)) && state.trial === null && (await applied()) === pinned(name)
    );
  });
const blobsOf = async (image: FleetImage) => (await readIndex(access.bucket, image))[0]!.blobs;
const add = (name: string, { source = layout, force = false } = {}) =>
  addImages(access, source, { name, force, platforms: [], onProgress: () => {} });

/** Writes an image for two architectures, and returns its digest. */
function build(version: string): string {
  const manifests = Object.entries({ amd64: base, arm64: ofArm }).map(([architecture, tar]) => ({
    ...addImage(layout, [{ tar }, { tar: Buffer.from(version) }], { architecture }),
    platform: { os: 'linux', architecture },
  }));
  const index = Buffer.from(JSON.stringify({ manifests }));
  writeFileSync(`${layout}/blobs/${blobOf(index).digest.replace(':', '/')}`, index);
  writeIndex(layout, [blobOf(index)]);
  return blobOf(index).digest;
}

function release(image: string) {
  const object = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'shop', name: 'menu' },
    data: { image },
  };
  writeFileSync(`${directory}/all/menu.json`, JSON.stringify(object));
  return publishConfiguration(directory, plain);
}

for (const name of site.machines.keys()) {
  const status = { nodeInfo: { architecture: 'amd64' }, conditions: [{ type: 'Ready', status: 'True' }] };
  await site.client.create<unknown>(resources.nodes, {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    status,
  });
}

t.test('a release waits for its image, whose download resumes, and happens once', async (t) => {
  build('1');
  const { added } = await add('till:1');
  t.notOk([...bucket.files.values()].some((file) => file.includes(base.subarray(0, 32))));
  t.match((await release('till:1')).changed[0]?.changes.join(), '+ image docker.io/library/till:1');
  const layer = (await blobsOf(added[0]!)).find(({ size }) => size === base.length)!;
  bucket.refuse = (_, path) => (path.startsWith('images/') ? 403 : null);
  await untilProblem(/trivet fleet policies/);
  bucket.refuse = (_, path) => (path === pathOfPart(layer, 2) ? 503 : null);
  bucket.requests.length = 0;
  await untilProblem(/503/);
  t.equal(await applied(), undefined);
  bucket.refuse = () => null;
  await untilPassed('till:1');
  t.equal(bucket.requests.filter((line) => line.includes(pathOfPart(layer, 0))).length, 1);
  for (const { blobs } of site.stores)
    t.strictSame(
      [base, ofArm].map((one) => blobs.has(blobOf(one))),
      [true, false],
    );
});

t.test('the old release stays in force while a layer is forged, or a disk is full', async (t) => {
  build('2');
  await t.rejects(add('till:1'), /give it a new tag/);
  const { added, uploadedBytes } = await add('till:2');
  t.ok(uploadedBytes < 9_000);
  const layer = (await blobsOf(added[0]!)).at(-1)!;
  bucket.files.set(pathOfPart(layer, 0), sealPart(layer, 0, Buffer.from('x')));
  await release('till:2');
  await untilProblem(/damaged.*--force/);
  site.stores[2]!.state.freeBytes = 0;
  await add('till:2', { force: true });
  await untilProblem(/data partition of oslo-3 lacks/);
  await site.client.remove(menu);
  t.equal(await eventually('a repair', applied), pinned('till:1'));
  site.stores[2]!.state.freeBytes = 9e9;
  await untilPassed('till:2');
});

t.test('an image comes from a registry, and the site keeps only the one before it', async (t) => {
  const digest = build('3');
  const { host } = await serve(t, ({ url = '' }, response) =>
    response.end(readFileSync(`${layout}/blobs/sha256/${(url.endsWith('/3') ? digest : url).slice(-64)}`)),
  );
  process.env.XDG_CACHE_HOME = `${directory}-cache`;
  t.has((await add('till:3', { source: `${host}/till:3` })).added, [{ digest }]);
  await release('till:3');
  await untilPassed('till:3');
  const tags = async () => (await site.stores[0]!.catalog.readLoaded()).map(({ name }) => name.at(-1)).join();
  await eventually('a removal', async () => (await tags()) !== '1,2,3');
  t.equal(await tags(), '2,3');
});

t.test('prune spares published images, and apply refuses what cannot arrive', async (t) => {
  const list = readImageList(directory);
  site.resign();
  writeImageList(directory, []);
  await t.rejects(release('till:3'), /till:3, which the manifests still name/);
  const current = { ...access, fleet: await readFleet(directory) };
  t.has(await pruneImages(current, plain), { deleted: 0, recent: 14 });
  t.has(await pruneImages(current, { ...plain, force: true }), { deleted: 14 });
  t.equal((await add('till:3')).uploadedBytes, 0);
  const other = build('4');
  writeImageList(
    directory,
    list.map((one) => ({ ...one, digest: other, manifests: [other] })),
  );
  await t.rejects(release('till:3'), /till:3: Sites have other content under this name/);
  writeImageList(directory, list);
  await t.rejects(release('till:1'), /till:1: The bucket lacks/);
  await add('till:4');
  await release('till:4');
  await add('till:same');
  await t.resolves(release('till:same'), 'a second tag of the same content drops no image');
});
