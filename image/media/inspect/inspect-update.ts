/**
 * Reads the metadata of an update file or a patch. The content is checked later, by the device that installs
 * the file.
 */
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { isUpdate, storedBytes, type UpdateManifest } from '../../../runtime/machine/updates/format.ts';
import { readUnverified } from '../../../runtime/machine/updates/open-update.ts';
import { isPatch } from '../../../runtime/machine/updates/patch-format.ts';
import { openSource, type UpdateSource } from '../../../runtime/machine/updates/update-file.ts';
import { BuildError } from '../../base/build-error.ts';
import { developmentKeys } from '../../builder/signing/development-keys.ts';
import { isSignedBy } from '../../builder/signing/image-keys.ts';
import { publicKeyFile } from '../../builder/signing/key-files.ts';
import { readOptional } from './image-file.ts';

export interface InspectedUpdate
  extends Pick<UpdateManifest, 'name' | 'version' | 'architecture' | 'target' | 'rootHash'> {
  readonly sizeBytes: number;
  /** The version that a machine must run to install this patch. Null for a full update. */
  readonly from: { readonly version: string; readonly rootHash: string } | null;
  /** The fingerprint of the keys that a machine must have to decrypt the file. Null for a plain file. */
  readonly encryptedFor: string | null;
  /** Null if another key signed the manifest, or if the manifest was changed after signing. */
  readonly signedBy: 'image.pub' | 'the development keys' | null;
  readonly parts: readonly {
    readonly name: string;
    readonly sizeBytes: number;
    /** The size in the file. */
    readonly storedBytes: number;
  }[];
}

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

async function describe(file: string, source: UpdateSource): Promise<InspectedUpdate> {
  const { manifest, signed, signature, patch: description } = await readUnverified(source);
  const { name, version, architecture, target, rootHash, parts } = manifest;
  return {
    name,
    version,
    architecture,
    target,
    rootHash,
    sizeBytes: (await stat(file)).size,
    from: description ? { version: description.fromVersion, rootHash: description.fromRootHash } : null,
    encryptedFor: manifest.encryptedFor ?? null,
    signedBy: await findSigner(file, signed, signature),
    parts: parts.map((part, index) => ({
      name: part.kind === 'file' ? part.path : part.kind,
      sizeBytes: part.sizeBytes,
      storedBytes:
        description?.parts[index]?.pieces.reduce((sum, piece) => sum + piece.storedBytes, 0) ??
        storedBytes(part),
    })),
  };
}

async function findSigner(
  file: string,
  manifest: Uint8Array,
  signature: Uint8Array,
): Promise<InspectedUpdate['signedBy']> {
  if (isSignedBy((await developmentKeys()).publicKeyPem, manifest, signature)) return 'the development keys';
  const beside = await readOptional(path.join(path.dirname(file), publicKeyFile));
  return beside !== null && isSignedBy(beside.toString(), manifest, signature) ? 'image.pub' : null;
}
