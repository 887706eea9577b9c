/**
 * Reads the metadata of an update file or a patch. The content is checked later, by the device that installs
 * the file.
 */
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { isUpdate, storedBytes } from '../../../runtime/machine/updates/format.ts';
import { readUnverified } from '../../../runtime/machine/updates/open-update.ts';
import { isPatch } from '../../../runtime/machine/updates/patch-format.ts';
import { openSource, type UpdateSource } from '../../../runtime/machine/updates/update-file.ts';
import { BuildError } from '../../base/build-error.ts';
import { developmentKeys } from '../../builder/signing/development-keys.ts';
import { isSignedBy } from '../../builder/signing/image-keys.ts';
import { publicKeyFile } from '../../builder/signing/key-files.ts';
import { readOptional } from './image-file.ts';

export type InspectedUpdate = Awaited<ReturnType<typeof describe>>;

/**
 * Returns null if the file is neither an update nor a patch.
 * @throws BuildError `not-an-image` if it is damaged
 */
export async function inspectUpdate(file: string): Promise<InspectedUpdate | null> {
  const source = await openSource(file).catch(() => null);
  if (source === null) return null;
  try {
    const start = await source.read(0, 8).catch(() => Buffer.alloc(0));
    return isPatch(start) || isUpdate(start) ? await describe(file, source) : null;
  } catch (cause) {
    throw new BuildError('not-an-image', `${file} cannot be shown. ${(cause as Error).message}`, { cause });
  } finally {
    await source.close();
  }
}

async function describe(file: string, source: UpdateSource) {
  const { manifest, signed, signature, patch: description } = await readUnverified(source);
  const { name, version, architecture, target, rootHash, parts } = manifest;
  return {
    name,
    version,
    architecture,
    target,
    rootHash,
    sizeBytes: (await stat(file)).size,
    /** The version that a machine must run to install this patch. Null for a full update. */
    from: description ? { version: description.fromVersion, rootHash: description.fromRootHash } : null,
    /** The fingerprint of the keys that a machine must have to decrypt the file. Null for a plain file. */
    encryptedFor: manifest.encryptedFor ?? null,
    signedBy: await findSigner(file, signed, signature),
    parts: parts.map((part, index) => ({
      name: part.kind === 'file' ? part.path : part.kind,
      sizeBytes: part.sizeBytes,
      /** The size in the file. */
      storedBytes:
        description?.parts[index]?.pieces.reduce((sum, piece) => sum + piece.storedBytes, 0) ??
        storedBytes(part),
    })),
  };
}

/** Returns null if another key signed the manifest, or if the manifest was changed after signing. */
async function findSigner(file: string, manifest: Uint8Array, signature: Uint8Array) {
  if (isSignedBy((await developmentKeys()).publicKeyPem, manifest, signature)) return 'the development keys';
  const beside = await readOptional(path.join(path.dirname(file), publicKeyFile));
  return beside !== null && isSignedBy(beside.toString(), manifest, signature) ? 'image.pub' : null;
}
