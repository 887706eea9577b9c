/** Refuses changes of an update source that machines would not understand. Pure. */

import { compareVersions } from '../../../runtime/base/version-order.ts';
import type { ChannelIndex } from '../../../runtime/machine/updates/source/channel-index.ts';
import { BuildError } from '../../base/build-error.ts';
import { type Image, isSameImage } from './change-index.ts';
import type { CheckedUpdate } from './read-update.ts';

/**
 * Checks new updates.
 * @param indexes the indexes of all channels: a version must have the same file in every channel
 * @param withdrawn the versions that were withdrawn from the channel
 * @throws `BuildError`
 */
export function checkUpdates(
  updates: readonly CheckedUpdate[],
  indexes: readonly ChannelIndex[],
  withdrawn: readonly string[],
): void {
  const known: (Image & { readonly version: string; readonly sha256: string })[] = indexes.flatMap(
    ({ versions }) => versions.map((entry) => ({ ...entry, sha256: entry.file.sha256 })),
  );
  for (const { manifest, sha256, file } of updates) {
    const { name, version } = manifest;
    const other = known.find(
      (one) =>
        isSameImage(one, manifest) &&
        compareVersions(one.version, version) === 0 &&
        (one.sha256 !== sha256 || one.version !== version),
    );
    if (other !== undefined) {
      throw new BuildError(
        'publish',
        `${file} differs from ${name} ${other.version}, which is published already. Machines install only higher versions, so build the image with a higher version.`,
      );
    }
    if (withdrawn.includes(version)) {
      throw new BuildError(
        'publish',
        `${name} ${version} was withdrawn from this channel. Build the image with a higher version.`,
      );
    }
    known.push({ ...manifest, sha256 });
  }
}

/**
 * Refuses an encrypted update if no version of its image in the channel has brought the key. The machines
 * would ignore the update, and report that they are up to date.
 * @throws `BuildError`
 */
export function checkReadable(updates: readonly CheckedUpdate[], { versions }: ChannelIndex): void {
  const known = [
    ...versions,
    ...updates.map(({ manifest, keyFingerprint }) => ({ ...manifest, keyFingerprint })),
  ];
  for (const { manifest, file } of updates) {
    const older = known.filter(
      (one) => isSameImage(one, manifest) && compareVersions(one.version, manifest.version) < 0,
    );
    const { encryptedFor } = manifest;
    if (encryptedFor === undefined || older.length === 0) continue;
    if (older.some(({ keyFingerprint }) => keyFingerprint === encryptedFor)) continue;
    throw new BuildError(
      'publish',
      `${file} is encrypted, but machines with version ${older.at(-1)!.version} lack its key. Build this one version with --plain, and publish that. If all machines have got such a version in another way, add --has-key.`,
    );
  }
}

/** @throws `BuildError` if the channel does not have one of the versions */
export function checkWithdrawn({ versions, withdrawn }: ChannelIndex, withdraw: readonly string[]): void {
  const known = [...new Set([...versions.map(({ version }) => version), ...withdrawn])];
  const unknown = withdraw.find((version) => !known.includes(version));
  if (unknown === undefined) return;
  throw new BuildError(
    'publish',
    `--withdraw ${unknown}: the channel has only the versions ${known.join(', ')}.`,
  );
}
