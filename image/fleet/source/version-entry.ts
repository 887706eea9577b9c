/** Makes the entry of an update in an index. */
import type { FileEntry, VersionEntry } from '../../../runtime/machine/updates/source/channel-index.ts';
import { makePatches, type PatchesOptions } from './make-patches.ts';
import type { CheckedUpdate } from './read-update.ts';
import { updatePath } from './source-directory.ts';

/** The update file must already be stored in the source. */
export async function makeEntry(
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
