/** Checks an update file completely before it is published. */

import { stat } from 'node:fs/promises';
import { keyFingerprintOf } from '../../../runtime/machine/updates/encryption.ts';
import type { UpdateManifest } from '../../../runtime/machine/updates/format.ts';
import { protocolIn, readRelease } from '../../../runtime/machine/updates/require-compatible.ts';
import { toPem } from '../../../runtime/machine/updates/source/signed-document.ts';
import { UpdateError } from '../../../runtime/machine/updates/update-error.ts';
import { UpdateFile } from '../../../runtime/machine/updates/update-file.ts';
import { BuildError } from '../../base/build-error.ts';
import { sha256OfFile } from '../../builder/disk/write-disk.ts';
import { readKeyFingerprint } from '../../builder/updates/key-fingerprint.ts';
import { howToName } from './find-updates.ts';

export interface CheckedUpdate {
  readonly file: string;
  readonly manifest: UpdateManifest;
  /** The fingerprint of the update key that the version brings to its machines. */
  readonly keyFingerprint: string | undefined;
  readonly protocol: number;
  readonly sizeBytes: number;
  /** The digest of the whole file, in lower-case hexadecimal. */
  readonly sha256: string;
}

/**
 * Checks the signature and all digests of an update.
 * @param imageKeys the public keys of the root document, one of which must have signed the update
 */
export async function readUpdate(
  file: string,
  imageKeys: readonly string[],
  updateKey: string | undefined,
): Promise<CheckedUpdate> {
  const update = await openUpdate(file, imageKeys);
  if (update === null) {
    throw new BuildError(
      'publish',
      `${file} is not signed with the image key of this update source, so machines would refuse it. Name the keys of the image with --keys, or build the image with the keys of the source: trivet build RECIPE --keys DIR`,
    );
  }
  try {
    const { encryptedFor } = update.manifest;
    if (encryptedFor !== undefined && encryptedFor !== (updateKey && keyFingerprintOf(updateKey)))
      throw new BuildError(
        'keys',
        `${file} is encrypted, and the directory of keys lacks its key. Copy update.key from the keys with which it was built (${encryptedFor}).`,
      );
    await update.checkWhole();
    const keyFingerprint = await readKeyFingerprint(update.withKey(updateKey));
    const { size } = await stat(file);
    return {
      file,
      manifest: update.manifest,
      keyFingerprint,
      protocol: protocolIn(await readRelease(update)),
      sizeBytes: size,
      sha256: await sha256OfFile(file),
    };
  } catch (error) {
    throw named(file, error);
  } finally {
    await update.close();
  }
}

/** Returns null if none of the keys has signed the update. The caller must close the result. */
export async function openUpdate(file: string, imageKeys: readonly string[]): Promise<UpdateFile | null> {
  try {
    return await UpdateFile.open(file, ...imageKeys.map(toPem));
  } catch (error) {
    if (error instanceof UpdateError && error.code === 'signature') return null;
    throw named(file, error);
  }
}

/** Adds the file's name to an error about an update. */
function named(file: string, error: unknown): unknown {
  if (!(error instanceof UpdateError)) return error;
  const advice = error.code === 'notAnUpdate' ? ` ${howToName}` : '';
  return new BuildError('publish', `${file} cannot be published. ${error.message}${advice}`, {
    cause: error,
  });
}
