/** Reads the indexes of all channels in the directory of an update source. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import {
  type ChannelIndex,
  channelSchema,
  indexPath,
  indexSchema,
  readIndex,
} from '../../../runtime/machine/updates/source/channel-index.ts';
import {
  countSigners,
  parseSignedDocument,
  readContent,
  type SignedDocument,
} from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { newestRoot, type RootDocuments } from '../../builder/signing/root-documents.ts';

interface PublishedIndex {
  readonly index: ChannelIndex;
  /** False if the index key was replaced after this index was signed. Machines then refuse the index. */
  readonly isCurrent: boolean;
}

/** The indexes of all channels, by the channel's name. */
export type PublishedIndexes = ReadonlyMap<string, PublishedIndex>;

/**
 * Returns the indexes by channel. They may be signed with an earlier index key of the same source.
 * @throws `BuildError` if an index is damaged, or if other keys have signed it
 */
export function readIndexes(directory: string, roots: RootDocuments): PublishedIndexes {
  return new Map(channelsIn(directory).map((channel) => [channel, readOne(directory, channel, roots)]));
}

/** For showing only, on a computer without the source's keys. */
export function readUnverifiedIndexes(directory: string): readonly ChannelIndex[] {
  return channelsIn(directory)
    .map((channel) => path.join(directory, indexPath(channel)))
    .map((file) => readContent(parseIndex(file), indexSchema, file));
}

function channelsIn(directory: string): readonly string[] {
  return readdirSync(directory)
    .filter((name) => name.endsWith('.json'))
    .map((name) => path.basename(name, '.json'))
    .filter((name) => channelSchema.safeParse(name).success);
}

function readOne(directory: string, channel: string, roots: RootDocuments): PublishedIndex {
  const file = path.join(directory, indexPath(channel));
  const document = parseIndex(file);
  const signer = roots.findLast(({ content }) => countSigners(document, content.index.keys) > 0);
  if (signer !== undefined) {
    const index = readIndex(signer.content, document, channel);
    return { index, isCurrent: signer === newestRoot(roots) };
  }
  throw new BuildError(
    'publish',
    `${file} is signed with other keys, or was changed afterwards. Name the keys of this update source with --keys, or take the file from your backup.`,
  );
}

function parseIndex(file: string): SignedDocument {
  try {
    return parseSignedDocument(readFileSync(file, 'utf8'), file);
  } catch (cause) {
    throw new BuildError(
      'publish',
      `${file} is damaged. Take it from the web server or from your backup. If there is no copy, remove the file, and publish all images again.`,
      { cause },
    );
  }
}
