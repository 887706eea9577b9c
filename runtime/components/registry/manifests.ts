/** The routes for manifests, and the lists of tags and repositories. */

import { randomUUID } from '../../base/host/random.ts';
import type { HttpAnswer } from '../../kubernetes/apiserver/http/exchange.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { isReference, nameWithDigest, parseReference } from '../../kubernetes/node/registries/reference.ts';
import { ImageError } from '../images/image-error.ts';
import { blobOf, parseManifest } from '../images/manifest.ts';
import { fetchBlobs } from '../images/peers/fetch-blobs.ts';
import type { ImageSite } from '../images/site.ts';
import { publish } from '../images/store/publish.ts';
import { findLoaded, registryHost, type SiteImage } from '../images/store/record.ts';
import { provideBlob } from './blobs.ts';
import { created, type Exchange, emptyAnswer, refusal } from './exchange.ts';

const unknown = () => refusal(404, 'MANIFEST_UNKNOWN', 'The site has no such image.');

async function readPushed({ catalog }: ImageSite): Promise<readonly SiteImage[]> {
  return (await catalog.readLoaded()).filter(({ name }) => name.startsWith(`${registryHost}/`));
}

function nameOf({ repository, reference }: Exchange): string {
  return `${registryHost}/${repository}${reference.includes(':') ? '@' : ':'}${reference}`;
}

export async function getManifest(exchange: Exchange): Promise<HttpAnswer> {
  const [{ site }, name] = [exchange, nameOf(exchange)];
  const image = findLoaded(await readPushed(site), name);
  const digest = image && (parseReference(name).digest ?? image.manifests[0]);
  const bytes = digest && (await provideBlob(exchange, digest)) && (await site.blobs.read(digest));
  if (!bytes) return unknown();
  const headers = { 'content-type': parseManifest(bytes).mediaType, 'docker-content-digest': digest };
  return { code: 200, headers, body: [bytes] };
}

export async function putManifest(exchange: Exchange): Promise<HttpAnswer> {
  const [{ site, request }, name] = [exchange, nameOf(exchange)];
  if (!isReference(name)) return refusal(400, 'MANIFEST_INVALID', 'The tag or digest is not valid.');
  const bytes = Buffer.from(await request.readBody());
  const [manifest, { digest }] = [parseManifest(bytes), blobOf(bytes)];
  if ((parseReference(name).digest ?? digest) !== digest)
    return refusal(400, 'DIGEST_INVALID', `The manifest has the digest ${digest}.`);
  const pushed = await readPushed(site);
  const lacks = (part: string) => new ImageError('missing', `The part ${part} is missing: push it first.`);
  for (const part of 'layers' in manifest ? [manifest.config, ...manifest.layers] : [])
    if (!(await provideBlob(exchange, part.digest))) throw lacks(part.digest);
  for (const child of 'manifests' in manifest ? manifest.manifests : []) {
    const image = findLoaded(pushed, nameWithDigest(name, child.digest));
    if (image === undefined) throw lacks(child.digest);
    await fetchBlobs(site, image.blobs, request.signal);
  }
  const upload = randomUUID();
  await site.blobs.append(upload, 0, [bytes]);
  await site.blobs.commit(upload, digest);
  const image = await publish(site, { name, digest }, request.signal);
  // Clients push the manifests of an index by their digests first. The index keeps them from now on.
  for (const other of pushed)
    if (other.name !== name && findLoaded([image], other.name)) await site.catalog.remove(other);
  return created(exchange, 'manifests', digest);
}

/** A digest removes all tags of that manifest. */
export async function deleteManifest(exchange: Exchange): Promise<HttpAnswer> {
  const images = (await readPushed(exchange.site)).filter(({ name, manifests }) =>
    [name, nameWithDigest(name, manifests[0]!)].includes(nameOf(exchange)),
  );
  for (const image of images) await exchange.site.catalog.remove(image);
  return images.length === 0 ? unknown() : emptyAnswer(202);
}

export async function listTags(exchange: Exchange): Promise<HttpAnswer> {
  const all = (await readPushed(exchange.site)).map(({ name }) => parseReference(name));
  const own = all.filter(({ repository }) => repository === exchange.repository);
  if (own.length === 0) return refusal(404, 'NAME_UNKNOWN', 'The site has no such repository.');
  return page(
    exchange,
    own.flatMap(({ tag }) => tag ?? []),
    (tags) => ({ name: exchange.repository, tags }),
  );
}

export async function listRepositories(exchange: Pick<Exchange, 'site' | 'request'>): Promise<HttpAnswer> {
  const names = (await readPushed(exchange.site)).map(({ name }) => parseReference(name).repository);
  return page(exchange, names, (repositories) => ({ repositories }));
}

function page(
  { request: { path, query } }: Pick<Exchange, 'request'>,
  all: readonly string[],
  wrap: (names: string[]) => object,
) {
  const rest = [...new Set(all)].sort().filter((name) => name > (query.get('last') ?? ''));
  const shown = rest.slice(0, Number(/^\d+$/.exec(query.get('n') ?? '')?.[0] ?? rest.length));
  const hasMore = shown.length > 0 && shown.length < rest.length;
  return jsonAnswer(
    200,
    wrap(shown),
    hasMore ? { link: `<${path}?n=${shown.length}&last=${shown.at(-1)}>; rel="next"` } : {},
  );
}
