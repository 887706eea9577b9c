import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { blobName } from '../../../runtime/base/image-archive/image-archive.ts';
import { architectureOf } from '../../base/architecture.ts';
import { run } from '../../base/process/run.ts';
import { makeImages } from '../containers/make-images.ts';
import { addImage, tarOf, writeIndex } from '../containers/testing/write-layout.ts';
import { digestOf } from '../containers/write-image.ts';
import { openRegistry } from '../registry/testing/open-registry.ts';
import { hostArchitecture } from '../tools/tools.ts';
import { openProject } from './testing/open-project.ts';

t.setTimeout(600_000);

await t.test('images come from docker-registry, and from the archives of skopeo', async (t) => {
  const { directory, at, write, cache, resolve } = openProject(t);
  const { host, copy, stop } = await openRegistry(t, directory);
  const push = async (content: string, tag: string, architectures: readonly string[]) => {
    const manifests = architectures.map((architecture) => ({
      ...addImage(at('oci'), [{ tar: tarOf([`${content}-${architecture}`]) }], { architecture }),
      platform: { os: 'linux', architecture },
    }));
    const mediaType = 'application/vnd.oci.image.index.v1+json';
    const index = JSON.stringify({ schemaVersion: 2, mediaType, manifests });
    write({ [`oci/${blobName(digestOf(index))}`]: index, pause: '' });
    writeIndex(at('oci'), [{ mediaType, digest: digestOf(index), size: index.length }]);
    await copy('--all', '--digestfile', at('digest'), `oci:${at('oci')}`, `docker://${host}/shop:${tag}`);
    return readFileSync(at('digest'), 'utf8');
  };
  const make = async ({ recipe: { images } }: Awaited<ReturnType<typeof resolve>>) => {
    const usual = { packages: [], packageFile: () => '', pause: at('pause'), sourceDateEpoch: 1 };
    const [, made] = await makeImages({
      ...usual,
      images,
      cache,
      recipeDirectory: directory,
      architecture: hostArchitecture,
    });
    return {
      ...JSON.parse(made!.description),
      files: (await run('tar', ['-tf', `${made!.directory}/layer.tar`])).stdout,
    };
  };
  const pull = (end: string): string => `images: [{ pull: "${host}/shop${end}" }]`;
  const digest = await push('old', '1', ['arm64', 'amd64']);
  const first = await resolve(pull(':1'));
  const lock = first.pins;
  t.same(lock, { pulled: [{ name: `${host}/shop:1`, digest }] });
  const image = await make(first);
  t.match(image, {
    reference: `${host}/shop:1`,
    aliases: [`${host}/shop@${digest}`, /@sha256/],
    files: /old-amd64/,
  });
  t.match(await make(await resolve(pull(`@${digest}`))), {
    reference: `${host}/shop@${digest}`,
    digest: image.digest,
  });

  await copy('--format', 'v2s2', `oci:${at('oci')}`, `docker://${host}/shop:single`);
  t.equal((await make(await resolve(pull(':single')))).diffId, image.diffId);
  await copy(`oci:${at('oci')}`, `docker-archive:${at('a.tar')}:shop:1`);
  const saved = readFileSync(at('a.tar'));
  write({
    'a.gz': gzipSync(saved),
    'a.zst': zstdCompressSync(saved),
    'cut.gz': gzipSync(saved).subarray(0, 99),
  });
  for (const archive of ['a.tar', 'a.gz', 'a.zst']) {
    rmSync(at('cache/images'), { recursive: true });
    const made = await make(await resolve(`images: [{ name: a, archive: ${archive}, reference: shop }]`));
    t.match(made, { diffId: image.diffId, reference: 'docker.io/library/shop:latest' }, archive);
  }
  await t.rejects(resolve('images: [{ name: a, archive: cut.gz }]'), /cut\.gz cannot be used/);

  await push('new', '1', ['amd64']);
  rmSync(cache.directory, { recursive: true });
  await t.rejects(resolve(pull(':1'), { offline: true }), /not in the cache/);
  const again = await resolve(pull(':1'), { lock });
  t.match(again.warnings, [/line 4: images\[0\]: .* the tag has moved/]);
  t.same(await make(again), image);
  t.match(await make(await resolve(pull(':1'))), { files: /new-amd64/ });
  await t.rejects(resolve(pull(':2')), /r\.yaml, line 4: images\[0\]: .* has no tag 2 of shop/);
  await t.rejects(resolve(pull(':2'), { lock }), /the lock file does not have it/);
  await t.rejects(resolve(pull(`@${digestOf('gone')}`)), /does not have sha256/);
  for (const tag of [':1', ':single'])
    await t.rejects(
      resolve(pull(tag), { architecture: architectureOf('arm64') }),
      /is for linux\/amd64, not for linux\/arm64: choose/,
    );
  stop();
  t.match(await make(await resolve(pull(':1'), { offline: true })), { files: /new-amd64/ });
  t.same((await resolve(pull(':1'), { lock })).pins, lock, 'the cache replaces a registry that is gone');
});

async function serve(t: Test, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  t.teardown(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

await t.test('a pull logs in as Docker does, and explains refusals', async (t) => {
  const { at, write, cache, resolve } = openProject(t);
  const { digest } = addImage(at('oci'), [{ tar: tarOf(['a']) }]);
  const auth = btoa('ada:SECRET');
  let mode = '';
  const atStorage = new Set<string | undefined>();
  const storage = await serve(t, ({ url = '', headers }, answer) => {
    atStorage.add(headers.authorization);
    const bytes = readFileSync(at(`oci/${blobName(url.slice(1))}`));
    if (mode !== 'cut') return void answer.end(mode === 'damaged' ? bytes.reverse() : bytes);
    mode = '';
    answer.write(bytes.subarray(0, 9), () => answer.destroy());
  });
  const host: string = await serve(t, async (request, answer) => {
    const {
      url = '',
      headers: { authorization },
    } = request;
    const isKnown =
      authorization === `Basic ${auth}` || (await text(request)).includes('refresh_token=SECRET');
    const challenge =
      mode === 'basic' ? 'Basic realm="x"' : `Bearer realm="http://${host}/token",service="x"`;
    if (mode === 'limit') answer.writeHead(429, { 'retry-after': '600' }).end();
    else if (mode === 'page') answer.end('<html>');
    else if (url.startsWith('/token'))
      answer.writeHead(isKnown || mode === 'public' ? 200 : 401).end('{"token":"T"}');
    else if (mode === 'basic' ? !isKnown : authorization !== 'Bearer T')
      answer.writeHead(401, { 'www-authenticate': challenge }).end();
    else if (url.includes('/manifests/')) answer.end(readFileSync(at(`oci/${blobName(digest)}`)));
    else answer.writeHead(307, { location: `http://${storage}/${url.split('/').at(-1)}` }).end();
  });
  const pull = async (config: object | string, next = ''): Promise<string> => {
    mode = next;
    rmSync(cache.directory, { recursive: true, force: true });
    write({ '.docker/config.json': typeof config === 'string' ? config : JSON.stringify(config) });
    const result = await resolve(`images: [{ pull: "${host}/a" }]`).then(JSON.stringify, String);
    t.notMatch(result, new RegExp(`SECRET|${auth}`));
    return result;
  };
  write({
    'bin/docker-credential-test-good': `#!/bin/sh\n[ "$(cat)" = ${host} ] && echo '{"Username":"ada","Secret":"SECRET"}'`,
    'bin/docker-credential-test-bad': '#!/bin/sh\necho SECRET; exit 1',
  });
  const saved = { auths: { [`https://${host}/v1/`]: { auth } } };
  for (const next of ['', 'basic', 'cut']) t.match(await pull(saved, next), digest, next);
  t.match(await pull({}, 'public'), digest);
  t.match(await pull({ auths: { [host]: { identitytoken: 'SECRET' } } }), digest);
  t.match(await pull({ credsStore: 'test-bad', credHelpers: { [host]: 'test-good' } }), digest);
  t.same([...atStorage], [undefined], 'the target of a redirect gets no credentials');
  t.match(await pull({ auths: { [`${host}/other`]: { auth } } }), /line 4: .* needs a login.*docker login/);
  t.match(await pull({ auths: { [host]: { username: 'eve', password: 'SECRET' } } }), /refuses your login/);
  t.match(await pull({ credsStore: 'test-bad' }), /docker-credential-test-bad, .* has failed/);
  t.match(await pull({ credsStore: 'test-none' }), /is not installed/);
  t.match(await pull('SECRET'), /config\.json cannot be read/);
  t.match(await pull(saved, 'limit'), /rate limit .* in 600 seconds/);
  t.match(await pull(saved, 'page'), /not that of a registry/);
  t.match(await pull(saved, 'damaged'), /is damaged/);
  const refusal = await resolve(`images: [{ pull: "ada:SECRET@${host}/a" }]`, { offline: true }).catch(
    String,
  );
  t.match(refusal, /line 4: images\[0\]\.pull: must be the name/);
  t.notMatch(refusal, /SECRET/);
});

await t.test('a pull trusts the authority that the recipe names, and never leaves TLS', async (t) => {
  const { directory, at, resolve } = openProject(t);
  const { digest } = addImage(at('oci'), [{ tar: tarOf(['a']) }]);
  const words =
    'req -x509 -newkey ed25519 -nodes -keyout key -out ca -subj /CN=a -addext subjectAltName=IP:127.0.0.1';
  await run('openssl', words.split(' '), { cwd: directory });
  const server = https.createServer(
    { key: readFileSync(at('key')), cert: readFileSync(at('ca')) },
    ({ url = '', headers }, answer) => {
      if (url.endsWith('/plain')) answer.writeHead(307, { location: `http://${headers.host}/` }).end();
      else answer.end(readFileSync(at(`oci/${blobName(/sha256:\w+/.exec(url)?.[0] ?? digest)}`)));
    },
  );
  t.teardown(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const pull = (tag: string, more = '') => resolve(`images: [{ pull: "${host}/a:${tag}" }]\n${more}`);
  await t.rejects(pull('1'), /add its CA to the recipe/);
  t.match((await pull('1', `registries: [{ host: "${host}", ca: ca }]`)).pins, { pulled: [{ digest }] });
  await t.rejects(pull('plain', 'certificates: [ca]'), /an address without TLS/);
});
