/** Opens a full update or a patch. The first bytes of the file tell which of the two it is. */

import type { Device, ImageFacts } from './device.ts';
import { frameDecrypter } from './encryption.ts';
import { decodeHead, decodeManifest, headBytes } from './format.ts';
import { checkPieces, PatchFile, readPatchStart } from './patch-file.ts';
import { isPatch } from './patch-format.ts';
import { runningVersion } from './running-version.ts';
import { followRoots } from './source/root-document.ts';
import { type SignedDocument, toPem } from './source/signed-document.ts';
import { openSource, UpdateFile, type UpdateSource } from './update-file.ts';

/** A new version that can be installed. */
export type OpenedUpdate = Pick<UpdateFile, 'manifest' | 'checkWhole' | 'content' | 'close'> &
  Partial<Pick<UpdateFile, 'asSignedCopy'>>;

/**
 * Opens the update and checks its signature. A patch contains the signed manifest of the full update.
 * @param place the path of a file or partition, or another source
 * @param publicKeys the keys in PEM, one of which must have signed the update
 * @throws `UpdateError` `notAnUpdate`, `damaged`, `signature` or `otherKey`
 */
export async function openUpdate(
  place: string | UpdateSource,
  publicKeys: readonly string[],
  device: Device,
): Promise<OpenedUpdate> {
  const source = typeof place === 'string' ? await openSource(place) : place;
  try {
    const patch = isPatch(await source.read(0, 8)) ? await readPatchStart(source) : null;
    const update = await UpdateFile.open(patch === null ? source : patch.update, ...publicKeys);
    // Refuse an update for another key now, because its content is first read after the other slot is erased.
    frameDecrypter(update.manifest.encryptedFor, device.image.updateKey);
    return patch === null
      ? update.withKey(device.image.updateKey)
      : new PatchFile(source, patch, update.manifest, runningVersion(device));
  } catch (error) {
    await source.close();
    throw error;
  }
}

/**
 * Compares a whole file with its digests. It needs no slot, even for a patch.
 * @throws `UpdateError` `notAnUpdate`, `damaged` or `signature`
 */
export async function checkUpdateFile(file: string, publicKeys: readonly string[]): Promise<void> {
  const source = await openSource(file);
  try {
    if (isPatch(await source.read(0, 8))) await checkPieces(source, await readPatchStart(source));
    else await (await UpdateFile.open(source, ...publicKeys)).checkWhole();
  } finally {
    await source.close();
  }
}

/**
 * Reads the signed manifest from the first bytes of a file. `fromVersion` is null for a full update.
 * @throws `UpdateError` `notAnUpdate`, `damaged` or `signature`
 */
export async function readUpdateHead(head: Buffer, publicKeys: readonly string[]) {
  const source: UpdateSource = {
    read: async (at, length) => head.subarray(at, at + length),
    close: async () => {},
  };
  const patch = isPatch(head.subarray(0, 8)) ? await readPatchStart(source) : null;
  const { manifest } = await UpdateFile.open(patch?.update ?? source, ...publicKeys);
  return { manifest, fromVersion: patch?.description.fromVersion ?? null };
}

/**
 * Reads the start of an update or a patch, without checking the signature. The result is only for messages.
 * @throws `UpdateError` `notAnUpdate` or `damaged`
 */
export async function readUnverified(source: UpdateSource) {
  const patch = isPatch(await source.read(0, 8)) ? await readPatchStart(source) : null;
  const update = patch?.update ?? source;
  const { manifestBytes, signature } = decodeHead(await update.read(0, headBytes));
  const signed = await update.read(headBytes, manifestBytes);
  return { manifest: decodeManifest(signed), signed, signature, patch: patch?.description };
}

/**
 * Returns the keys that may have signed an update, in PEM. If the update comes from an update source, these
 * are the keys in the newest root document. Otherwise only the key of the running image is accepted.
 */
export function acceptedKeys(
  { publicKey, updateRoot }: ImageFacts,
  roots: readonly SignedDocument[] | undefined,
): readonly string[] {
  if (roots === undefined || updateRoot === undefined) return [publicKey];
  return followRoots(updateRoot, roots).root.images.keys.map(toPem);
}
