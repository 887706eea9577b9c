/**
 * Sends images to two nodes in this process: with skopeo, with single requests, and as `trivet image load`
 * does.
 */
import { execFile, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import t from 'tap';
import { addImage, tarOf, writeIndex } from '../../../image/builder/containers/testing/write-layout.ts';
import { debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';
import { type AdminClient, askAgent, connectAdmin } from '../../admin/client.ts';
import { dispatch } from '../../admin/methods.ts';
import { serveAdminSocket } from '../../admin/server.ts';
import { readImages } from '../../cli/image/archive-images.ts';
import { sendImages } from '../../cli/image/send-images.ts';
import { createAuthority } from '../../components/certificates/signing.ts';
import { imageMethods } from '../../components/images/answer-methods.ts';
import { blobOf, mediaTypes } from '../../components/images/manifest.ts';
import { hexOf } from '../../components/images/store/blob-store.ts';
import { SystemImages } from '../../components/images/system/system-images.ts';
import { openSites, storeBlobs, testImage } from '../../components/images/testing/open-sites.ts';
import { Login } from '../../components/registry/login.ts';
import { serveRegistry } from '../../components/registry/serve.ts';
import { openListener } from '../../kubernetes/apiserver/http/listener.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { until } from '../../testing/until.ts';

t.setTimeout(300_000);
const [loader = '', ...program] = (await debianPrograms('docker-registry', 'skopeo'))('usr/bin/skopeo');
const { add, client, directory } = await openSites(t);
const [a, b] = [add('a'), add('b')];
const at = (name: string) => path.join(directory, name);
const login = new Login(client);
const auth = (await login.provide())!;
const { key, chain } = await createAuthority('test');
const [one, two] = await Promise.all(
  [a, b].map(async (site) => {
    const certificate = { privateKey: key, certificate: chain, caCertificate: '' };
    const handle = serveRegistry(site, login);
    const listener = await openListener({
      address: '127.0.0.1',
      port: 0,
      certificate,
      handle,
      upgrades: () => false,
    });
    t.teardown(() => listener.close());
    return `127.0.0.1:${listener.port}`;
  }),
);
const admin = await serveAdminSocket(
  at('admin'),
  (call) => dispatch(imageMethods(a, new SystemImages(a)), call) ?? Promise.resolve(),
);
t.teardown(() => admin.close());

function copy(words: string, credential = auth) {
  const access = ['src', 'dest'].flatMap((side) => [
    `--${side}-tls-verify=false`,
    `--${side}-creds=${credential}`,
  ]);
  const options = {
    cwd: directory,
    env: { HOME: directory, XDG_RUNTIME_DIR: directory, _CONTAINERS_ROOTLESS_UID: '1' },
  };
  return promisify(execFile)(
    loader,
    [...program, '--insecure-policy', 'copy', ...access, ...words.split(' ')],
    options,
  );
}

const open = (method: string, url: string, headers = {}) =>
  https.request(`https://${one}${url}`, { method, auth, headers, rejectUnauthorized: false, agent: false });

async function ask(method: string, url: string, body?: Buffer | string, headers = {}) {
  const [response] = await once(open(method, url, headers).end(body), 'response');
  return { code: response.statusCode, ...response.headers, text: await text(response) };
}

function writeLayout(name: string, bytes = 100_000, architecture = 'amd64') {
  const tar = tarOf([{ name: 'data', content: randomBytes(bytes) }]);
  const manifest = addImage(at(name), [{ tar }], { architecture });
  writeIndex(at(name), [manifest]);
  return { manifest: { ...manifest, platform: { os: 'linux', architecture } }, layer: blobOf(tar) };
}

async function load(
  file: string,
  name?: string,
  onProgress = (_: AdminClient, _text: string) => {},
): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const clients: AdminClient[] = [];
  const agent = async () => clients[clients.push(await connectAdmin(at('admin'))) - 1]!;
  const images = await readImages(at(file), stack, name);
  return await sendImages(agent, images, {
    force: false,
    warn: () => {},
    progress: (line) => onProgress(clients[0]!, line),
  });
}

t.test('skopeo pushes two platforms to one node, and pulls them from the other', async (t) => {
  const manifests = ['amd64', 'arm64'].map((name) => writeLayout('both', 100_000, name).manifest);
  const index = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: mediaTypes.index, manifests }));
  writeFileSync(at(`both/blobs/sha256/${hexOf(blobOf(index).digest)}`), index);
  writeIndex(at('both'), [{ mediaType: mediaTypes.index, ...blobOf(index) }]);
  await t.rejects(copy(`oci:both docker://${one}/shop/web:1`, 'trivet:wrong'), /unauthorized|authentication/);
  await copy(`--all oci:both docker://${one}/shop/web:1`);
  const { images } = await askAgent(at('admin'), 'images.list');
  t.same(
    images.map(({ name, platforms, nodes }) => [name, ...platforms, ...nodes].join(' ')),
    ['registry.trivet.local/shop/web:1 linux/amd64 linux/arm64 a b'],
  );
  a.node.isOnline = false;
  await copy(`--all docker://${two}/shop/web:1 oci:back`);
  t.match(readFileSync(at('back/index.json'), 'utf8'), images[0]!.digest);
  await t.rejects(copy(`oci:both docker://${two}/shop/web:2`), /No second machine.*a is offline/);
  a.node.isOnline = true;
  await copy(`--format=v2s2 oci:both docker://${two}/shop/web:2`);
  t.match(await ask('HEAD', '/v2/shop/web/manifests/2'), { 'content-type': mediaTypes.dockerManifest });
  t.match(await ask('GET', '/v2/shop/web/tags/list?n=1'), { text: '"tags":["1"]', link: 'last=1' });
  t.match(await ask('GET', '/v2/_catalog'), { text: '["shop/web"]' });
  t.match(await ask('DELETE', `/v2/shop/web/manifests/${images[0]!.digest}`), { code: 202 });
  t.match(await ask('GET', '/v2/shop/web/manifests/1'), { code: 404 });
});

t.test('a cut-off push can be resumed, and names no image before that', async (t) => {
  const { layer, config, manifest } = testImage(Buffer.from('0123456789'));
  const { digest } = blobOf(layer);
  const { location } = await ask('POST', '/v2/cut/blobs/uploads/');
  const cut = open('PATCH', location).on('error', () => {});
  cut.write('0123');
  await until('the start has arrived', async () => (await ask('GET', location)).range === '0-3');
  cut.destroy();
  t.match(await ask('POST', `/v2/cut/blobs/uploads/?digest=${blobOf(config).digest}`, config), { code: 201 });
  t.match(await ask('PUT', '/v2/cut/manifests/1', manifest), { code: 400, text: digest });
  t.match(await ask('PATCH', location, '89', { 'content-range': '8-9' }), { code: 416 });
  t.match(await ask('PUT', `${location}?digest=${digest}`, '456789', { 'content-range': '4-9' }), {
    code: 201,
  });
  t.match(await ask('PUT', '/v2/cut/manifests/1', manifest), { code: 201 });
  t.match(await ask('HEAD', `/v2/cut/blobs/${digest}`), { code: 200, 'content-length': /^10$/ });
  t.match(await ask('GET', `/v2/cut/blobs/${digest}`, '', { range: 'bytes=7-' }), {
    code: 206,
    text: /^789$/,
  });
});

t.test('the registry refuses bad requests, and says why', async (t) => {
  const pulled = randomBytes(9);
  const { digest } = blobOf(pulled);
  await storeBlobs(a, pulled);
  t.match(await ask('GET', `/v2/x/blobs/${digest}`), { code: 404 }, 'spare copies stay private');
  t.match(await ask('POST', `/v2/x/blobs/uploads/?digest=${digest}`, 'other'), { text: 'DIGEST_INVALID' });
  t.match(await ask('GET', '/v2/_catalog', '', { authorization: 'Basic Og==' }), { code: 401 });
  t.match(await ask('PUT', '/v2/Shop/manifests/1', '{}'), { text: 'NAME_INVALID' });
  t.match(await ask('PUT', '/v2/shop/manifests/1', '{}'), { text: 'MANIFEST_INVALID' });
  t.match(await ask('DELETE', '/v2/shop/blobs/uploads/..%2Fblobs'), { code: 404 });
  writeLayout('large', 3e6);
  a.state.freeBytes = 1.5e9 + 100;
  await t.rejects(copy(`oci:large docker://${one}/large:1`), /data partition lacks/);
  await t.rejects(load('large', 'large:1'), { message: /lacks 4 MB/ });
  a.state.freeBytes = 9e9;
  a.node.obstacle = 'lost';
  t.match(await ask('GET', '/v2/'), { code: 503, text: 'no quorum' });
  await t.rejects(load('large', 'large:1'), { message: /no quorum/ });
  t.match(await askAgent(at('admin'), 'images.list'), {
    images: [{ nodes: [/^a$/] }],
    warnings: [/no quorum/],
  });
  a.node.obstacle = null;
});

t.test('load resumes after a broken connection, and after a power cut', async (t) => {
  const { layer } = writeLayout('broken', 4e6);
  const sent = await load('broken', 'broken:1', (first, line) => void (/: 2\./.test(line) && first.close()));
  t.ok(sent < 4.1e6 && b.blobs.has(layer), 'nothing was sent twice');
  t.equal(await load('broken', 'broken:2'), 0);
  const torn = writeLayout('torn').layer;
  await a.blobs.append(hexOf(torn.digest), 0, [Buffer.alloc(5_000)]);
  await load('torn', 'torn:1');
  t.ok(b.blobs.has(torn));
});

t.test('load reads the usual archives, and explains the others', async (t) => {
  writeLayout('plain');
  await copy('oci:plain docker-archive:saved:shop:2.1');
  const saved = readFileSync(at('saved'));
  const loadBytes = (bytes: Buffer) => {
    writeFileSync(at('file'), bytes);
    return load('file');
  };
  t.ok((await loadBytes(gzipSync(saved))) > 100_000);
  for (const same of [saved, zstdCompressSync(saved), execFileSync('xz', ['-0'], { input: saved })])
    t.equal(await loadBytes(same), 0);
  await t.rejects(loadBytes(saved.subarray(0, 50_000)), /cut off/);
  await t.rejects(loadBytes(gzipSync(saved).subarray(0, 50_000)), /cannot be unpacked/);
  await t.rejects(loadBytes(Buffer.from(saved).fill(0, 50_000, 50_100)), /missing or damaged/);
  await t.rejects(loadBytes(tarOf(['etc/'])), /no container image/);
  await t.rejects(load('plain'), /add --name/);
  await t.rejects(load('absent'), /no such file/);
});

t.test('remove keeps an image that a pod uses', async (t) => {
  const spec = { containers: [{ name: 'c', image: 'shop:2.1' }] };
  await client.create(resources.pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'till' },
    spec,
  });
  const remove = (force: boolean) => askAgent(at('admin'), 'images.remove', { name: 'shop:2.1', force });
  await t.rejects(remove(false), { message: /shop\/till uses/ });
  t.same(await remove(true), { name: 'docker.io/library/shop:2.1' });
  await t.rejects(remove(true), { message: /has no image/ });
});
