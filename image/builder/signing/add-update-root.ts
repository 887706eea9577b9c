/**
 * Adds the newest root document of the update source to a signer, so that it becomes part of the image.
 * Machines trust this document, and therefore also the source's signing keys that it lists.
 */
import { isDeepStrictEqual } from 'node:util';
import { rootPath } from '../../../runtime/machine/updates/source/root-document.ts';
import { publicKeyOf } from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { developmentSource } from './development-keys.ts';
import { imageKeyFile } from './key-files.ts';
import { newestRoot } from './root-documents.ts';
import type { Signer } from './signer.ts';
import { requireRoots } from './source-keys.ts';

/**
 * @param keyDirectory null if the image is signed with the development keys
 * @throws `BuildError` `keys`
 */
export async function addUpdateRoot(signer: Signer, keyDirectory: string | null): Promise<Signer> {
  const roots = keyDirectory === null ? developmentSource().roots : await requireRoots(keyDirectory);
  const { content } = newestRoot(roots);
  // A document that only repeats the keys stays out of the image. The cluster then keeps it, for the machines
  // that still have the development keys (`fleet/source/take-over.ts`).
  const { document } = roots.find((one) =>
    isDeepStrictEqual({ ...one.content, number: content.number }, content),
  )!;
  if (!content.images.keys.includes(publicKeyOf(signer.publicKeyPem))) {
    throw new BuildError(
      'keys',
      `${keyDirectory}/${imageKeyFile} is not the key that ${rootPath(content.number)} beside it names, so machines would refuse this image as an update. Copy both from the computer on which the key was replaced last.`,
    );
  }
  return { ...signer, updateRoot: document };
}
