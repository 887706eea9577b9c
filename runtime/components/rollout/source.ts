/**
 * Reads an update source over HTTP. The files are signed, so neither the server nor a proxy has to be
 * trusted.
 */
import { type ChannelIndex, indexPath, readIndex } from '../../machine/updates/source/channel-index.ts';
import { FleetError, TemporaryError } from '../../machine/updates/source/fleet-error.ts';
import {
  followRoots,
  numberOf,
  type RootContent,
  readNextRoot,
  rootPath,
} from '../../machine/updates/source/root-document.ts';
import { parseSignedDocument, type SignedDocument } from '../../machine/updates/source/signed-document.ts';
import { showUrl } from '../downloads/download-error.ts';
import { addressOf, missingCodes, readDocument } from './source-files.ts';

/** The cluster reads at most this many root documents. No real source will have so many. */
const maxRoots = 100;

export interface ReadSource {
  readonly index: ChannelIndex;
  /** The root documents that lead from the oldest image in the cluster to the newest keys. */
  readonly roots: readonly SignedDocument[];
  /** The server's time of day when it sent the index; null if it has told none. */
  readonly serverMilliseconds: number | null;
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
  // Machines that are not updated yet have an earlier document in their image, and need the ones after it.
  const earlier = knownRoots.filter((one) => Number(numberOf(one)) <= Number(numberOf(firstRoot)));
  const roots = [...earlier, ...known.roots];
  while (roots.length < maxRoots) {
    const document = await readRoot(url, rootPath(root.number + 1));
    if (document === null) break;
    root = readNextRoot(root, document);
    roots.push(document);
  }
  // After the index keys were replaced, accept any index number, because someone who stole the old key may
  // have published a very high number.
  const hasNewKeys = String(root.index.keys) !== String(known.root.index.keys);
  return { roots, ...(await readNewestIndex(url, channel, root, hasNewKeys ? 0 : indexNumber)) };
}

/** Returns null if the source has no such document. */
async function readRoot(url: string, name: string): Promise<SignedDocument | null> {
  try {
    // A storage bucket that forbids listing answers 403 for a file that does not exist.
    const found = await readDocument(url, name, [403, ...missingCodes]);
    return found && parseSignedDocument(found.text, name);
  } catch (cause) {
    if (!(cause instanceof FleetError) || cause instanceof TemporaryError) throw cause;
    const advice = 'For a file that does not exist, the server must answer 403, 404 or 410.';
    throw new FleetError(`${cause.message} ${advice}`, { cause });
  }
}

async function readNewestIndex(
  url: string,
  channel: string,
  root: RootContent,
  lowest: number,
): Promise<Omit<ReadSource, 'roots'>> {
  const name = indexPath(channel);
  const found = await readDocument(url, name, missingCodes);
  if (found === null)
    throw new FleetError(
      `${showUrl(addressOf(url, name))} does not exist: publish the channel (trivet publish), or correct update.source and update.channel in the recipe.`,
    );
  const index = readIndex(root, parseSignedDocument(found.text, name), channel);
  if (index.number >= lowest) return { index, serverMilliseconds: found.serverMilliseconds };
  throw new FleetError(
    `${name} has the number ${index.number}, but this cluster has seen number ${lowest}: the server has an old copy. Upload the newest files.`,
  );
}
