/**
 * Reads an update source over HTTP. The files are signed, so neither the server nor a proxy has to be
 * trusted.
 */
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { agentForUrl } from '../../kubernetes/apiserver/outgoing/proxy-agent.ts';
import { type ChannelIndex, indexPath, readIndex } from '../../machine/updates/source/channel-index.ts';
import { FleetError, TemporaryError } from '../../machine/updates/source/fleet-error.ts';
import {
  followRoots,
  type RootContent,
  readNextRoot,
  rootPath,
} from '../../machine/updates/source/root-document.ts';
import {
  maxDocumentBytes,
  parseSignedDocument,
  type SignedDocument,
} from '../../machine/updates/source/signed-document.ts';

const silenceMilliseconds = 60_000;
const maxRedirects = 5;
const missingCodes = [404, 410];
/** The cluster reads at most this many root documents. No real source will have so many. */
const maxRoots = 100;

export interface ReadSource {
  readonly index: ChannelIndex;
  /** The root documents that are newer than the root document in the image. */
  readonly roots: readonly SignedDocument[];
}

export interface SourceOptions {
  /** The URL of the directory with the files. */
  readonly url: string;
  readonly channel: string;
  /** The root document in the image. */
  readonly firstRoot: SignedDocument;
  /** Root documents that the cluster knows already. */
  readonly knownRoots: readonly SignedDocument[];
  /** The highest number of an index that the cluster has seen. */
  readonly indexNumber: number;
}

/** Reads the newest keys and the index of the channel. Rejects with `FleetError`. */
export async function readSource(options: SourceOptions): Promise<ReadSource> {
  const { url, channel, firstRoot, knownRoots, indexNumber } = options;
  const known = followRoots(firstRoot, knownRoots);
  let { root } = known;
  const roots = [...known.roots];
  while (roots.length < maxRoots) {
    const name = rootPath(root.number + 1);
    // A storage bucket that forbids listing answers 403 for a file that does not exist.
    const text = await readDocument(url, name, [403, ...missingCodes]);
    if (text === null) break;
    const document = parseSignedDocument(text, name);
    root = readNextRoot(root, document);
    roots.push(document);
  }
  // After the index keys were replaced, accept any index number, because someone who stole the old key may
  // have published a very high number.
  const hasNewKeys = String(root.index.keys) !== String(known.root.index.keys);
  return { roots, index: await readNewestIndex(url, channel, root, hasNewKeys ? 0 : indexNumber) };
}

async function readNewestIndex(
  url: string,
  channel: string,
  root: RootContent,
  lowest: number,
): Promise<ChannelIndex> {
  const name = indexPath(channel);
  const text = await readDocument(url, name, missingCodes);
  if (text === null)
    throw new FleetError(
      `${addressOf(url, name)} does not exist: publish the channel (trivet publish), or correct update.source and update.channel in the recipe.`,
    );
  const index = readIndex(root, parseSignedDocument(text, name), channel);
  if (index.number >= lowest) return index;
  throw new FleetError(
    `${name} has the number ${index.number}, but this cluster has seen number ${lowest}: the server has an old copy. Upload the newest files.`,
  );
}

/** Returns null if the server answers with one of the codes in `missing`. Rejects with `FleetError`. */
async function readDocument(base: string, name: string, missing: readonly number[]): Promise<string | null> {
  const response = await get(addressOf(base, name), {});
  if (missing.includes(response.statusCode ?? 0)) {
    response.destroy();
    return null;
  }
  requireStatus(response, 200, addressOf(base, name));
  const pieces: Buffer[] = [];
  let size = 0;
  for await (const piece of response as AsyncIterable<Buffer>) {
    size += piece.length;
    if (size > maxDocumentBytes) {
      response.destroy();
      throw new FleetError(
        `${addressOf(base, name)} is longer than 4 MiB, so it is not from an update source.`,
      );
    }
    pieces.push(piece);
  }
  return Buffer.concat(pieces).toString('utf8');
}

/** Returns the bytes of a file from `offset` on. The caller checks their hash. Rejects with `FleetError`. */
export async function openDownload(
  base: string,
  name: string,
  offset: number,
): Promise<AsyncIterable<Uint8Array>> {
  const url = addressOf(base, name);
  const response = await get(url, offset === 0 ? {} : { range: `bytes=${offset}-` });
  if (offset > 0 && response.statusCode === 206) return response;
  requireStatus(response, 200, url);
  // Some servers and proxies ignore the range, and send the whole file.
  return skip(response, offset);
}

async function* skip(pieces: AsyncIterable<Uint8Array>, bytes: number): AsyncIterable<Uint8Array> {
  let left = bytes;
  for await (const piece of pieces) {
    if (piece.length > left) yield piece.subarray(left);
    left = Math.max(0, left - piece.length);
  }
}

function addressOf(base: string, name: string): string {
  return `${base.replace(/\/+$/, '')}/${name}`;
}

function requireStatus(response: IncomingMessage, expected: number, url: string): void {
  if (response.statusCode === expected) return;
  response.destroy();
  const isMissing = [403, ...missingCodes].includes(response.statusCode ?? 0);
  throw new (isMissing ? FleetError : TemporaryError)(
    `${url} cannot be read: the server answers ${response.statusCode} ${response.statusMessage}. Check the files and their permissions on the server.`,
  );
}

/** Follows redirects, because some buckets and release pages use them. */
async function get(address: string, headers: Readonly<Record<string, string>>): Promise<IncomingMessage> {
  let url = new URL(address);
  for (let redirects = 0; redirects <= maxRedirects; redirects += 1) {
    const response = await getOnce(url, headers);
    const { statusCode = 0, headers: answered } = response;
    if (statusCode < 300 || statusCode > 399 || answered.location === undefined) return response;
    response.destroy();
    url = new URL(answered.location, url);
    if (url.protocol !== 'http:' && url.protocol !== 'https:') break;
  }
  throw new FleetError(
    `${address} redirects too often, or to an address that is not HTTP: correct update.source.`,
  );
}

function getOnce(url: URL, headers: Readonly<Record<string, string>>): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const fail = (error: NodeJS.ErrnoException): void =>
      reject(
        new TemporaryError(
          `${url.origin} does not answer (${error.code ?? error.message}). Check the network, and update.source in the recipe.`,
          { cause: error },
        ),
      );
    const request = (url.protocol === 'https:' ? https : http).get(
      url,
      { headers, agent: agentForUrl(url) },
      resolve,
    );
    request.setTimeout(silenceMilliseconds, () => request.destroy(new Error('no data arrived for a minute')));
    request.on('error', fail);
  });
}
