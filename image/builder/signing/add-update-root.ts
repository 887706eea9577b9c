/**
 * Adds the newest root document of the update source to a signer, so that it becomes part of the image.
 * Machines trust this document, and therefore also the source's signing keys that it lists.
 */
import { rootPath } from '../../../runtime/machine/updates/source/root-document.ts';
import { publicKeyOf } from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { developmentSource } from './development-keys.ts';
import { imageKeyFile } from './key-files.ts';
import { newestRoot } from './root-documents.ts';
import type { Signer } from './signer.ts';
import { provideRoots } from './source-keys.ts';

/**
 * @param keyDirectory null if the image is signed with the development keys
 * @param say prints a sentence for the user
 * @throws `BuildError` `keys`
 */
export async function addUpdateRoot(
  signer: Signer,
  keyDirectory: string | null,
  say: (text: string) => void,
): Promise<Signer> {
  const roots = keyDirectory === null ? developmentSource().roots : await provideRoots(keyDirectory, say);
  const { document, content } = newestRoot(roots);
  if (!content.images.keys.includes(publicKeyOf(signer.publicKeyPem))) {
    throw new BuildError(
      'keys',
      `${keyDirectory}/${imageKeyFile} is not the key that ${rootPath(content.number)} beside it names, so machines would refuse this image as an update. Copy both from the computer on which the key was replaced last.`,
    );
  }
  return { ...signer, updateRoot: document };
}
