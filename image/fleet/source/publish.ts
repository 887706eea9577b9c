/**
 * Publishes updates in the directory of an update source: checks everything, copies the updates, and writes
 * the indexes last. Only one process at a time changes the directory.
 */
import { existsSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import type {
  ChannelIndex,
  FileEntry,
  VersionEntry,
} from '../../../runtime/machine/updates/source/channel-index.ts';
import { rootPath } from '../../../runtime/machine/updates/source/root-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { lockDirectory } from '../../base/process/directory-lock.ts';
import { newestRoot } from '../../builder/signing/root-documents.ts';
import type { SourceKeys } from '../../builder/signing/source-keys.ts';
import {
  changeIndex,
  emptyIndex,
  type IndexOptions,
  isSameVersion,
  newestVersions,
  noIndexOptions,
  shareOf,
} from './change-index.ts';
import { checkReadable, checkUpdates, checkWithdrawn } from './check-changes.ts';
import { findUpdates } from './find-updates.ts';
import { makePatches, type PatchesOptions } from './make-patches.ts';
import { type PublishedIndexes, readIndexes } from './read-indexes.ts';
import { type CheckedUpdate, readUpdate } from './read-update.ts';
import { removeReplaced } from './remove-replaced.ts';
import { signIndex } from './sign-index.ts';
import {
  checkDirectory,
  deleteOtherFiles,
  requireSameRoots,
  storeUpdate,
  updatePath,
  writeIndex,
  writeRoots,
} from './source-directory.ts';

export interface PublishOptions {
  readonly directory: string;
  /** Update files, or output directories of builds. */
  readonly images: readonly string[];
  readonly channel: string;
  readonly keys: SourceKeys;
  readonly indexOptions: IndexOptions;
  /** The machines have their update key, although no published version has brought it. */
  readonly hasKey?: boolean;
  /** Prints a sentence for the user. */
  readonly say: (text: string) => void;
}

export interface Publication {
  readonly index: ChannelIndex;
  /** The versions that were published, or whose share was changed. */
  readonly versions: readonly VersionEntry[];
  readonly deletedFiles: readonly string[];
}

/** @throws `BuildError`. The published indexes are then unchanged. */
export async function publishUpdates(options: PublishOptions): Promise<Publication> {
  const { directory } = options;
  checkDirectory(directory);
  const updates = await readImages(options);
  try {
    mkdirSync(directory, { recursive: true });
    using _lock = await lockDirectory(directory, () =>
      options.say(`waiting for another trivet publish that uses ${directory}`),
    );
    return await publishLocked(options, updates);
  } catch (cause) {
    const { syscall, code, message } = cause as NodeJS.ErrnoException;
    if (syscall === undefined) throw cause;
    const advice = code === 'ENOSPC' ? 'Free some space, or delete old versions with --prune' : 'Repair this';
    throw new BuildError(
      'publish',
      `${directory} cannot be changed: ${message}. ${advice}, and publish again.`,
      { cause },
    );
  }
}

async function publishLocked(
  options: PublishOptions,
  updates: readonly CheckedUpdate[],
): Promise<Publication> {
  const { directory, keys, indexOptions } = options;
  requireSameRoots(directory, keys.roots);
  const published = readIndexes(directory, keys.roots);
  checkChanges(options, updates, published);
  for (const { file, sha256 } of updates) await storeUpdate(directory, file, sha256);
  const others = await renewOthers(options, published);
  const { index, versions } = await makeIndex(options, updates, published);
  const changed = [...others.changed, index].map((one) => [one.channel, signIndex(one, keys)] as const);
  writeRoots(directory, keys.roots);
  for (const [channel, document] of changed) writeIndex(directory, channel, document);
  const named = [...others.changed, ...others.unchanged, index].flatMap(filesOf);
  const deletedFiles = indexOptions.prune ? deleteOtherFiles(directory, new Set(named)) : [];
  return { index, versions, deletedFiles };
}

async function readImages({
  directory,
  images,
  keys,
  say,
}: PublishOptions): Promise<readonly CheckedUpdate[]> {
  if (images.length === 0 && !existsSync(path.join(directory, rootPath(1))))
    throw new BuildError('publish', `${directory} has no update source yet. Name an image to begin one.`);
  const imageKeys = newestRoot(keys.roots).content.images.keys;
  const updates = new Map<string, CheckedUpdate>();
  for (const image of images) {
    for (const file of await findUpdates(image, keys, say)) {
      const update = await readUpdate(file, imageKeys, keys.updateKey);
      updates.set(update.sha256, update);
    }
  }
  return [...updates.values()];
}

function checkChanges(
  { directory, channel, indexOptions, hasKey }: PublishOptions,
  updates: readonly CheckedUpdate[],
  published: PublishedIndexes,
): void {
  const own = published.get(channel)?.index ?? emptyIndex(channel);
  if (!published.has(channel) && updates.length === 0) {
    throw new BuildError(
      'publish',
      `${directory} has no channel ${channel}, only ${[...published.keys()].join(', ')}. Name an image to begin the channel, or another --channel.`,
    );
  }
  const indexes = [...published.values()].map(({ index }) => index);
  checkUpdates(updates, indexes, own.withdrawn);
  if (!hasKey) checkReadable(updates, own);
  checkWithdrawn(own, indexOptions.withdraw);
}

/**
 * Makes new indexes for the other channels if a key was replaced, because machines would refuse the old
 * indexes.
 */
async function renewOthers(
  { directory, channel, keys, say }: PublishOptions,
  published: PublishedIndexes,
): Promise<{ readonly changed: readonly ChannelIndex[]; readonly unchanged: readonly ChannelIndex[] }> {
  const { changed, unchanged }: Record<'changed' | 'unchanged', ChannelIndex[]> = {
    changed: [],
    unchanged: [],
  };
  for (const { index, isCurrent } of published.values()) {
    if (index.channel === channel) continue;
    const kept = await removeReplaced(directory, index, keys, say);
    if (isCurrent && kept === index) unchanged.push(index);
    else changed.push(changeIndex(kept, [], noIndexOptions, new Date()));
  }
  return { changed, unchanged };
}

async function makeIndex(
  { directory, channel, keys, indexOptions, say }: PublishOptions,
  updates: readonly CheckedUpdate[],
  published: PublishedIndexes,
): Promise<Pick<Publication, 'index' | 'versions'>> {
  const old = published.get(channel)?.index ?? emptyIndex(channel);
  const kept = await removeReplaced(directory, old, keys, say);
  const { share } = indexOptions;
  const imageKeys = newestRoot(keys.roots).content.images.keys;
  const named: VersionEntry[] = [];
  for (const update of updates) {
    const existing = kept.versions.find((one) => isSameVersion(one, update.manifest));
    const newShare = share ?? existing?.share ?? shareOf(kept, update.manifest);
    named.push(
      existing === undefined
        ? await makeEntry(update, newShare, {
            directory,
            published: kept.versions,
            imageKeys,
            updateKey: keys.updateKey,
            say,
          })
        : { ...existing, share: newShare },
    );
  }
  const versions =
    updates.length > 0 || share === null ? named : newestVersions(kept).map((one) => ({ ...one, share }));
  return { index: changeIndex(kept, versions, indexOptions, new Date()), versions };
}

function filesOf({ versions }: ChannelIndex): readonly string[] {
  return versions.flatMap(({ file, patches }) => [file.path, ...patches.map((patch) => patch.path)]);
}

/** Makes the entry of an update in an index. The update file must already be stored in the source. */
async function makeEntry(
  update: CheckedUpdate,
  share: number,
  options: PatchesOptions,
): Promise<VersionEntry> {
  const { manifest, keyFingerprint, protocol, sizeBytes, sha256 } = update;
  const { name, architecture, target, version, encryptedFor } = manifest;
  const file: FileEntry = { path: updatePath(sha256), sizeBytes, sha256 };
  const patches = await makePatches(update, options);
  return {
    name,
    architecture,
    target,
    version,
    protocol,
    file,
    ...(encryptedFor && { encryptedFor }),
    ...(keyFingerprint && { keyFingerprint }),
    share,
    patches,
  };
}
