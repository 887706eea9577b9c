/** Copies blobs from other nodes into this node's store. A broken copy continues where it has stopped. */

import { randomFraction } from '../../../base/host/random.ts';
import { setTimeout, timeoutSignal } from '../../../base/host/time.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { CallName, CallParams, CallResult } from '../../runner/call-table.ts';
import { imageCalls } from '../calls.ts';
import { ImageError } from '../image-error.ts';
import { type Blob, distinct, totalBytes } from '../manifest.ts';
import { type ImageSite, onlinePeers, requireQuorum } from '../site.ts';
import { hexOf } from '../store/blob-store.ts';
import { keyedLock } from '../store/keyed-lock.ts';

const answerMilliseconds = 5_000;
const silenceMilliseconds = 30_000;
/** By the file of the blob. */
const inTurn = keyedLock();
const uploadOf = ({ digest }: Blob): string => `peer-${hexOf(digest)}`;

/** For calls that a healthy node answers at once. */
export function askNode<Name extends CallName<typeof imageCalls>>(
  site: ImageSite,
  node: string,
  call: Name,
  params: CallParams<typeof imageCalls, Name>,
): Promise<CallResult<typeof imageCalls, Name>> {
  return imageCalls.send(site, node, call, params, timeoutSignal(answerMilliseconds));
}

/**
 * Returns a function that names the nodes with a blob, in random order.
 * @param host count only blobs that have come from this registry
 */
export async function findHolders(site: ImageSite, digests: readonly string[], host?: string) {
  const ask = async (node: string) => ({
    node,
    order: randomFraction(),
    found: new Set(await askNode(site, node, 'images.find', { digests, host }).catch(() => [])),
  });
  const nodes = digests.length === 0 ? [] : [site.nodeName() ?? '', ...onlinePeers(site)];
  const answers = await Promise.all(nodes.map(ask));
  // This node's containerd may have the blob, although its store does not.
  const rank = ({ node, order }: (typeof answers)[number]) => (node === site.nodeName() ? -1 : order);
  answers.sort((a, b) => rank(a) - rank(b));
  return (digest: string) => answers.filter(({ found }) => found.has(digest)).map(({ node }) => node);
}

/** @throws ImageError */
export async function fetchBlobs(site: ImageSite, all: readonly Blob[], signal: AbortSignal): Promise<void> {
  const missing = distinct(all).filter((blob) => !site.blobs.has(blob));
  if (missing.length === 0) return;
  requireQuorum(site);
  const received = missing.reduce((sum, blob) => sum + (site.blobs.received(uploadOf(blob)) ?? 0), 0);
  site.blobs.requireRoom(totalBytes(missing) - received);
  const holdersOf = await findHolders(
    site,
    missing.map(({ digest }) => digest),
  );
  for (const blob of missing) await fetchBlob(site, blob, holdersOf(blob.digest), signal);
}

/** @throws ImageError */
export function fetchBlob(
  site: ImageSite,
  blob: Blob,
  holders: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { blobs, catalog } = site;
  const { digest } = blob;
  return inTurn(blobs.fileOf(digest), async () => {
    if (blobs.has(blob)) return;
    let failure = 'No machine that is online has all its parts: start the other machines, or load it again.';
    for (const node of holders) {
      try {
        const offset = blobs.received(uploadOf(blob)) ?? 0;
        if (offset < blob.size)
          await blobs.append(uploadOf(blob), offset, download(site, node, blob, offset, signal));
        await blobs.commit(uploadOf(blob), digest);
        if (
          catalog.known().some((image) => !image.pulled && image.blobs.some((one) => one.digest === digest))
        )
          blobs.release(digest);
        return;
      } catch (error) {
        signal.throwIfAborted();
        const code = error instanceof ImageError ? error.code : null;
        if (code === 'full') throw error;
        if (code === 'damaged') await askNode(site, node, 'images.verify', { digest }).catch(() => {});
        failure = `The copy from ${node} has failed (${messageOf(error).replace(/\.$/, '')}).`;
      }
    }
    throw new ImageError('unavailable', failure);
  });
}

async function* download(
  site: ImageSite,
  node: string,
  { digest, size }: Blob,
  offset: number,
  caller: AbortSignal,
) {
  const silent = new AbortController();
  using timer = setTimeout(() => silent.abort(new Error('it sends no data')), silenceMilliseconds);
  const signal = AbortSignal.any([caller, silent.signal]);
  let received = offset;
  for await (const piece of imageCalls.stream(site, node, 'images.read', { digest, offset }, signal)) {
    timer.refresh();
    yield piece;
    received += piece.length;
    if (received > size) return;
  }
}
