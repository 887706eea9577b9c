/**
 * Makes patches from the published versions of an image to a new version, so that machines download much
 * less.
 */
import { mkdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { compareVersions } from '../../../runtime/base/version-order.ts';
import { keyFingerprintOf } from '../../../runtime/machine/updates/encryption.ts';
import type { VersionEntry } from '../../../runtime/machine/updates/source/channel-index.ts';
import { openCache } from '../../base/cache/cache.ts';
import { sha256OfFile } from '../../builder/disk/write-disk.ts';
import { writePatch } from '../../builder/updates/write-patch.ts';
import { isSameImage } from './change-index.ts';
import { type CheckedUpdate, openUpdate } from './read-update.ts';
import { patchPath } from './source-directory.ts';

/**
 * Patches are made from this many previous versions. Machines with an even older version download the full
 * update.
 */
const maxPatches = 3;

export interface PatchesOptions {
  readonly directory: string;
  readonly published: readonly VersionEntry[];
  readonly imageKeys: readonly string[];
  readonly updateKey: string | undefined;
  /** Prints a sentence for the user. */
  readonly say: (text: string) => void;
}

/** Skips a version whose update is missing in the source, or was signed with a replaced key. */
export async function makePatches(
  update: CheckedUpdate,
  { directory, published, imageKeys, updateKey, say }: PatchesOptions,
): Promise<VersionEntry['patches']> {
  const { manifest } = update;
  const older = published
    .filter((one) => isSameImage(one, manifest) && compareVersions(one.version, manifest.version) < 0)
    // The machines of that version must be able to decrypt the patch, and this computer their version.
    .filter(({ keyFingerprint }) => [undefined, keyFingerprint].includes(manifest.encryptedFor))
    .filter(({ encryptedFor }) =>
      [undefined, updateKey && keyFingerprintOf(updateKey)].includes(encryptedFor),
    )
    .toSorted((a, b) => compareVersions(b.version, a.version))
    .slice(0, maxPatches);
  const patches: VersionEntry['patches'] = [];
  for (const { version, file } of older) {
    const from = await openUpdate(path.join(directory, file.path), imageKeys).catch(() => null);
    const to = await openUpdate(update.file, imageKeys);
    if (from !== null && to !== null) {
      say(`making the patch from ${version} to ${manifest.version} (about a minute)`);
      patches.push(await storePatch(directory, from, to, updateKey));
    }
    await Promise.all([from?.close(), to?.close()]);
  }
  return patches;
}

type Opened = NonNullable<Awaited<ReturnType<typeof openUpdate>>>;

async function storePatch(
  directory: string,
  from: Opened,
  to: Opened,
  updateKey: string | undefined,
): Promise<VersionEntry['patches'][number]> {
  const unfinished = path.join(directory, patchPath(`new-${process.pid}`));
  mkdirSync(path.dirname(unfinished), { recursive: true });
  try {
    const written = await writePatch({ from, to, updateKey, output: unfinished, cache: openCache() });
    const sha256 = await sha256OfFile(unfinished);
    renameSync(unfinished, path.join(directory, patchPath(sha256)));
    return { ...written, path: patchPath(sha256), sha256 };
  } finally {
    rmSync(unfinished, { force: true });
  }
}
