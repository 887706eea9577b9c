/** The routes for blobs and their uploads. An upload belongs to the node at which it has begun. */

import { createReadStream } from '../../base/host/files.ts';
import { randomUUID } from '../../base/host/random.ts';
import { setTimeout } from '../../base/host/time.ts';
import type { HttpAnswer } from '../../kubernetes/apiserver/http/exchange.ts';
import { streamOf } from '../../kubernetes/apiserver/outgoing/pass-on.ts';
import { digestPattern } from '../../kubernetes/node/registries/reference.ts';
import { ImageError } from '../images/image-error.ts';
import { fetchBlobs } from '../images/peers/fetch-blobs.ts';
import { sizeOfFile } from '../images/store/blob-store.ts';
import { created, type Exchange, emptyAnswer, refusal } from './exchange.ts';

/** A body that stops for this long is ended, so that its client can resume the upload. */
const silenceMilliseconds = 120_000;

/**
 * Whether the store has the blob as part of a loaded image or of a push. It also has spare copies of pulled
 * images, which the registry's login must not open.
 */
export async function provideBlob({ site, request }: Exchange, digest: string): Promise<boolean> {
  const { blobs, catalog } = site;
  if (!digestPattern.test(digest)) return false;
  const find = (images: ReturnType<typeof catalog.known>) =>
    images.flatMap((image) => (image.pulled ? [] : image.blobs)).find((blob) => blob.digest === digest);
  if (blobs.received(markOf(digest)) !== null && sizeOfFile(blobs.fileOf(digest)) !== null) return true;
  const blob = find(catalog.known()) ?? find(await catalog.readLoaded());
  if (blob === undefined) return false;
  // If all copies are lost, the client must send the blob again.
  await fetchBlobs(site, [blob], request.signal).catch(() => {});
  return blobs.has(blob);
}

/**
 * An empty upload with this name says that a client has sent the blob. It is collected like other uploads.
 */
function markOf(digest: string): string {
  return `pushed-${digest.replace(':', '-')}`;
}

export async function getBlob(exchange: Exchange): Promise<HttpAnswer> {
  const { site, request, reference: digest } = exchange;
  if (!(await provideBlob(exchange, digest)))
    return refusal(404, 'BLOB_UNKNOWN', 'The site has no such blob.');
  const file = site.blobs.fileOf(digest);
  const size = sizeOfFile(file) ?? 0;
  const [, from, to] = /^bytes=(\d+)-(\d*)$/.exec(request.headers.range ?? '') ?? [];
  const [start, end] = [Number(from ?? 0), Math.min(to ? Number(to) : size, size - 1)];
  if (from && start > end) return emptyAnswer(416, { 'content-range': `bytes */${size}` });
  const headers = {
    'content-type': 'application/octet-stream',
    'content-length': String(end + 1 - start),
    'docker-content-digest': digest,
    ...(from && { 'content-range': `bytes ${start}-${end}/${size}` }),
  };
  // A client that finds a blob leaves it out of its push.
  if (request.method === 'HEAD') site.blobs.hold(digest);
  return {
    code: from ? 206 : 200,
    headers,
    body: async (sink, signal) => {
      if (request.method === 'GET' && size > 0)
        await streamOf(createReadStream(file, { start, end }))(sink, signal);
    },
  };
}

export async function beginUpload(exchange: Exchange): Promise<HttpAnswer> {
  const { site, request } = exchange;
  const mounted = request.query.get('mount') ?? '';
  if (await provideBlob(exchange, mounted)) return created(exchange, 'blobs', mounted);
  const upload = { ...exchange, reference: randomUUID() };
  site.blobs.requireRoom(1);
  await site.blobs.append(upload.reference, 0, []);
  return request.query.has('digest') ? await continueUpload(upload) : progress(202, upload, 0);
}

export async function continueUpload(exchange: Exchange): Promise<HttpAnswer> {
  const { site, request, reference: id } = exchange;
  const { method, headers, query } = request;
  const offset = /^[0-9a-f-]{36}$/.test(id) ? site.blobs.received(id) : null;
  if (offset === null)
    return refusal(404, 'BLOB_UPLOAD_UNKNOWN', 'This node has no such upload: push again.');
  if (method === 'GET' || method === 'HEAD') return progress(204, exchange, offset);
  if (method === 'DELETE') return await site.blobs.cancel(id).then(() => emptyAnswer(204));
  const digest = query.get('digest') ?? '';
  if (method !== 'PATCH' && !digestPattern.test(digest))
    return refusal(400, 'DIGEST_INVALID', 'The digest must be "sha256:" and 64 hexadecimal digits.');
  if (Number(/\d+/.exec(headers['content-range'] ?? '')?.[0] ?? offset) !== offset)
    return progress(416, exchange, offset);
  const size = await receive(exchange, offset);
  if (method === 'PATCH') return progress(202, exchange, size);
  await site.blobs.commit(id, digest);
  await site.blobs.append(markOf(digest), 0, [Buffer.alloc(0)]);
  return created(exchange, 'blobs', digest);
}

async function receive(
  { site: { blobs }, request, reference: id }: Exchange,
  offset: number,
): Promise<number> {
  const body = request.openBody?.();
  if (!body) return offset;
  using timer = setTimeout(() => body.destroy(new Error('the client sends no data')), silenceMilliseconds);
  // The connection must outlast a failure, so that the client gets the reason.
  const pieces = async function* () {
    for await (const piece of body.iterator({ destroyOnReturn: false })) {
      timer.refresh();
      yield piece;
    }
  };
  try {
    blobs.requireRoom(Number(request.headers['content-length'] ?? 0));
    return await blobs.append(id, offset, pieces());
  } catch (error) {
    if (error instanceof ImageError) await blobs.cancel(id);
    throw error;
  } finally {
    body.resume();
  }
}

function progress(code: number, { repository, reference }: Exchange, size: number): HttpAnswer {
  return emptyAnswer(code, {
    location: `/v2/${repository}/blobs/uploads/${reference}`,
    'docker-upload-uuid': reference,
    range: `0-${Math.max(0, size - 1)}`,
  });
}
