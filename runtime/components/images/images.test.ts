/** Tests the copies between nodes, and the unpacking by a real containerd. */

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { realClock } from '../../base/clock.ts';
import { sentencesOf } from '../../base/problems/problem.ts';
import type { Stream } from '../../kubernetes/apiserver/http/exchange.ts';
import { withLease } from '../../kubernetes/node/engine/containerd-api.ts';
import {
  readLog,
  startEngine,
  startPod,
  whyNoContainers,
} from '../../kubernetes/node/engine/testing/engine.ts';
import { Images } from '../../kubernetes/node/images/provide-image.ts';
import { blobFile } from '../../kubernetes/node/repair/engine-files.ts';
import { fakeClock } from '../../testing/fake-clock.ts';
import { until } from '../../testing/until.ts';
import { callNode } from '../runner/node-calls.ts';
import { blobOf, listParts, ownArchitecture } from './manifest.ts';
import { fetchBlob, fetchBlobs, findHolders } from './peers/fetch-blobs.ts';
import { Reservations, reservationMilliseconds } from './peers/reservations.ts';
import { openThrottle } from './peers/serve-peers.ts';
import { gatherLayers } from './pulls/prepare-pull.ts';
import { siteSource } from './pulls/site-source.ts';
import type { ImageSite } from './site.ts';
import { expiredRecords, findUses } from './spares/plan-spares.ts';
import { Copies } from './store/keep-copies.ts';
import { publish } from './store/publish.ts';
import type { SiteImage } from './store/record.ts';
import { openSites, storeBlobs, testImage } from './testing/open-sites.ts';

t.setTimeout(180_000);
const { add, client } = await openSites(t);
const [a, b] = [add('a'), add('b')];
const { signal } = a;
const pulled = {
  namespace: 'shop',
  architecture: ownArchitecture,
  imageId: '',
  usedOnDay: 0,
  keepers: ['a'],
};

async function upload({ layer, config, manifest, target } = testImage(randomBytes(200_000))) {
  await storeBlobs(a, layer, config, manifest);
  return { ...(await listParts(a.blobs.read, target.digest)), digest: target.digest, layer: blobOf(layer) };
}

function untilKnown(site: ImageSite, { manifests }: Pick<SiteImage, 'manifests'>) {
  return until('the record arrives', () =>
    site.catalog.known().find((one) => one.manifests[0] === manifests[0]),
  );
}

t.test('publish records an image only when a second machine has it', async (t) => {
  const { digest, layer } = await upload();
  const attempt = (force = false) => publish(a, { name: 'x.test/one:1', digest, force }, signal);
  b.state.freeBytes = 1e9;
  await t.rejects(attempt(), { code: 'oneCopy', message: /b: .*lacks 501 MB/ });
  b.state.freeBytes = 9e9;
  b.node.isOnline = false;
  await t.rejects(attempt(), { message: /b is offline/ });
  t.same(await a.catalog.readLoaded(), []);
  await t.resolves(attempt(true));
  b.node.isOnline = true;
  await attempt();
  t.ok(b.blobs.has(layer));
});

t.test('a broken copy is resumed, and a damaged one is deleted on both nodes', async (t) => {
  const { layer } = await upload();
  const read = a.calls['images.read']!;
  const half = readFileSync(a.blobs.fileOf(layer.digest)).subarray(0, 100_000);
  a.calls['images.read'] = async (): Promise<Stream> => async (sink) => {
    await sink(half);
    throw new Error('cut');
  };
  await t.rejects(fetchBlobs(b, [layer], signal), { message: /copy from a has failed \(cut\)/ });
  a.calls['images.read'] = read;
  const calls = t.capture(a.calls, 'images.read', read);
  await fetchBlobs(b, [layer], signal);
  t.match(calls(), [{ args: [{ offset: 100_000 }] }]);
  const rotten = (await upload()).layer;
  writeFileSync(a.blobs.fileOf(rotten.digest), randomBytes(rotten.size));
  await t.rejects(fetchBlobs(b, [rotten], signal), { message: /damaged/ });
  t.same([a.blobs.has(rotten), b.blobs.has(rotten)], [false, false]);
});

t.test('a later node fetches loaded images, and deletes only what is no longer needed', async (t) => {
  const [{ digest, layer }, spare] = [await upload(), await upload()];
  const image = await publish(a, { name: 'x.test/late:1', digest }, signal);
  const late = add('late');
  late.state.freeBytes = 0;
  const copies = new Copies(late, async () => true);
  void copies.run();
  t.match(
    await until('it warns', () => copies.problems().map(sentencesOf)[0]),
    /lacks the loaded image .* lacks 1501 MB/,
  );
  late.state.freeBytes = 9e9;
  await until('it has the image', () => late.blobs.has(layer) && copies.problems().length === 0);
  await late.calls['images.keepSpare']!(spare, signal);
  await a.catalog.put({ ...spare, name: 'x.test/spare:1', pulled: { ...pulled, keepers: ['late'] } });
  await late.blobs.append('cut', 0, [Buffer.from('x')]);
  await untilKnown(late, spare);
  late.state.passed += 25 * 3_600_000;
  await until('an abandoned upload goes', () => late.blobs.received('cut') === null);
  t.ok(late.blobs.has(spare.layer));
  late.state.freeBytes = 0;
  await until('the spare copy gives way', () => !late.blobs.has(spare.layer));
  t.ok(late.blobs.has(layer));
  await late.calls['images.keep']!(image, signal);
  await publish(a, { name: image.name, digest }, signal);
  late.state.freeBytes = 9e9;
  await a.catalog.remove(image);
  await until('the removed image goes', () => !late.blobs.has(layer));
});

t.test('one pull downloads a layer, and only pulls from its registry get it', async (t) => {
  const image = await upload();
  const [events, adopted]: [string[], unknown[]] = [[], []];
  const gather = (site: ImageSite, reservation: DisposableStack) =>
    gatherLayers(
      site,
      { image: 'x.test/app', signal, tell: ({ reason }) => events.push(reason) },
      { missing: [image.layer], reservation, adopt: async () => adopted.push(site.nodeName()) },
    );
  using first = new DisposableStack();
  using second = new DisposableStack();
  await gather(a, first);
  const waiting = gather(b, second);
  await until('the second pull waits', () => events.length > 0);
  await a.catalog.put({ ...image, name: 'x.test/app:latest', pulled });
  await untilKnown(a, image);
  first.dispose();
  await waiting;
  t.same([events, adopted], [['PullWaiting', 'PullShared'], ['b']]);
  t.same((await findHolders(b, [image.layer.digest], 'other.test'))(image.layer.digest), []);
  const full = add('full');
  full.state.freeBytes = 0;
  await t.resolves(gather(full, second), 'a failed copy leaves the layer to the pull');
  t.same(adopted, ['b']);
});

t.test('a call ends with its signal, even if the API hangs', async (t) => {
  const ending = new AbortController();
  const copy = fetchBlob(b.restarted(), blobOf(randomBytes(9)), ['a'], ending.signal);
  const call = callNode(b.restarted(), 'a', 'images.find', {}, ending.signal);
  ending.abort(new Error('late'));
  await Promise.all([t.rejects(call, /late/), t.rejects(copy, /late/)]);
});

t.test('a reservation is whole, and ends if its node is lost', async (t) => {
  const reservations = new Reservations();
  t.ok(reservations.reserve('1', ['x'], 0));
  t.notOk(reservations.reserve('2', ['x', 'y'], 1));
  t.ok(reservations.reserve('3', ['y'], 1));
  t.ok(reservations.reserve('2', ['x'], reservationMilliseconds));
});

t.test('transfers share one rate', async (t) => {
  const clock = fakeClock();
  const throttle = openThrottle(clock, () => 8);
  let sent = 0;
  for (let index = 0; index < 5; index += 1) void throttle(1e6, signal).then(() => sent++);
  await clock.advance(3_000);
  t.equal(sent, 3);
});

t.test('the newest pod decides about a tag, and unused records expire', async (t) => {
  const pod = (nodeName: string, imageID: string) => ({
    metadata: { namespace: 'shop', creationTimestamp: nodeName },
    spec: { nodeName, containers: [{ name: 'c', image: 'web' }] },
    status: { containerStatuses: [{ name: 'c', image: '', imageID, ready: true, restartCount: 0 }] },
  });
  const uses = findUses(
    [pod('3', '@new'), pod('1', '@old'), pod('2', '@new'), pod('4', '')],
    () => ownArchitecture,
  );
  t.same(
    [...uses.values()].map((use) => [use.pulled.imageId, use.nodes]),
    [['@new', ['3', '2']]],
  );
  const records = ['docker.io/library/web:latest', 'x.test/gone:1'].map(
    (name) => ({ name, pulled }) as SiteImage,
  );
  t.same(expiredRecords(records, uses, 8), []);
  t.same(expiredRecords(records, uses, 9), [records[1]]);
});

t.test(
  'containers start from the site’s images',
  { skip: whyNoContainers(), timeout: 120_000 },
  async (t) => {
    const engine = await startEngine();
    t.teardown(() => engine.close());
    const { socket, directory } = engine.containerd;
    const own = { socket, root: path.join(directory, 'data') } as NonNullable<
      ReturnType<ImageSite['engine']>
    >;
    const node = add('node', { engine: () => own });
    let [source, failure] = [siteSource(node), 'connection refused'];
    const images = new Images({
      engine: { ...engine.client, pullImage: () => Promise.reject(new Error(failure)) },
      api: client,
      tell: () => {},
      clock: realClock,
      pulls: {
        socket,
        directory: path.join(directory, 'registries'),
        registries: () => [],
        logins: client,
        site: () => source,
      },
    });
    const provide = (image: string, namespace = 'shop') =>
      images.provide(
        { metadata: { namespace } },
        { name: 'c', image, imagePullPolicy: 'Always' },
        async () => {},
      );
    const tarWith = (word: string): Buffer => {
      const cwd = path.join(engine.images, 'busybox/rootfs');
      writeFileSync(path.join(cwd, 'word'), `${word}\n`);
      return execFileSync('tar', ['-c', '.'], { cwd, maxBuffer: 1e8 });
    };
    const load = async (word: string, more = {}) => {
      const image = await upload(testImage(tarWith(word), more));
      await untilKnown(
        node,
        await publish(a, { name: `x.test/${word.split(' ')[0]}:1`, digest: image.digest }, signal),
      );
      return image;
    };
    const run = async (name: string, image: string): Promise<string> => {
      const { id } = await provide(`x.test/${image}`);
      await withLease(socket, 'collects', async () => {});
      const { log } = await startPod(engine, name, { image: id, command: ['/bin/cat', '/word'] });
      return await until('the container has run', () => readLog(log) || null);
    };

    const first = await load('web one');
    t.equal(await run('tag', 'web:1'), 'web one');
    t.notOk(existsSync(blobFile(own, first.layer.digest)), 'containerd keeps no second copy');
    t.equal(await run('digest', `web@${first.digest}`), 'web one');
    const second = await load('web two');
    writeFileSync(node.blobs.fileOf(second.layer.digest), randomBytes(second.layer.size));
    t.equal(await run('again', 'web:1'), 'web two', 'a tag moves, and a damaged layer is fetched again');

    await load('liar', { rootfs: { diff_ids: [first.digest] } });
    await t.rejects(provide('x.test/liar:1'), { message: /does not match rootfs.diff_ids/ });
    await load('foreign', { architecture: 's390x' });
    await t.rejects(provide('x.test/foreign:1'), { message: /It is for linux\/s390x/ });
    await t.rejects(provide('registry.trivet.local/typo'), { message: /was not pushed/ });

    const spare = await upload(testImage(tarWith('private')));
    await a.catalog.put({ ...spare, name: 'x.test/private:1', pulled });
    await untilKnown(node, spare);
    source = { ...source, preparePull: siteSource(node.restarted()).preparePull };
    await t.rejects(provide('x.test/private:1', 'other'), { message: /refused/ });
    failure = '401 Unauthorized';
    await t.rejects(provide('x.test/private:1'), { message: /401/ });
    failure = 'connection refused';
    t.equal(await run('offline', 'private:1'), 'private');
    t.match(await node.calls['images.describe']!({ id: 'x.test/private:1' }, signal), { blobs: spare.blobs });

    await fetchBlobs(node, (await load('alone')).blobs, signal);
    await node.catalog.save();
    source = siteSource(node.restarted());
    t.equal(await run('alone', 'alone:1'), 'alone', 'a node needs no quorum');
  },
);
