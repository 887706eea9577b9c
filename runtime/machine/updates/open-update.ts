/** Opens a full update or a patch. The first bytes of the file tell which of the two it is. */
import type { Device } from './device.ts';
import { PatchFile, readPatchStart } from './patch-file.ts';
import { isPatch } from './patch-format.ts';
import { runningVersion } from './running-version.ts';
import { openSource, UpdateFile, type UpdateSource } from './update-file.ts';

/** A new version that can be installed. */
export type OpenedUpdate = Pick<UpdateFile, 'manifest' | 'checkWhole' | 'content' | 'close'>;

/**
 * Opens the update and checks its signature. A patch contains the signed manifest of the full update.
 * @param place the path of a file or partition, or another source
 * @param publicKeys the keys in PEM, one of which must have signed the update
 * @throws `UpdateError` `notAnUpdate`, `damaged` or `signature`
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
    return patch === null ? update : new PatchFile(source, patch, update.manifest, runningVersion(device));
  } catch (error) {
    await source.close();
    throw error;
  }
}
