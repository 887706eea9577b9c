/** Chooses the keys of a build, and the keys for its update file. A build never makes signing keys. */

import { isDeepStrictEqual } from 'node:util';
import { rootPath } from '../../../runtime/machine/updates/source/root-document.ts';
import { publicKeyOf } from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import type { BuildContext } from '../context.ts';
import type { LocatedRecipe } from '../recipe/parse.ts';
import { completeRecipe, refuseExampleSecret } from './complete-recipe.ts';
import { developmentKeys, developmentSource } from './development-keys.ts';
import { explainMissingKeys, findKeys } from './find-keys.ts';
import { readKeyDirectory } from './key-directory.ts';
import { imageKeyFile } from './key-files.ts';
import { newestRoot } from './root-documents.ts';
import { type Signer, signerOf } from './signer.ts';
import { requireRoots } from './source-keys.ts';

/** A directory of keys, relative to the working directory, or the development keys. */
export type KeyPlace = { readonly directory: string } | 'development';

export function keyPlaceOf(directory: string | undefined, isDevelopment: boolean): KeyPlace | undefined {
  if (isDevelopment) return 'development';
  return directory === undefined ? undefined : { directory };
}

export interface KeyOptions {
  /** Default: the keys that the recipe names. */
  readonly keys?: KeyPlace | undefined;
  /** The keys that the machines have now, if the update is to replace them. */
  readonly fromKeys?: KeyPlace | undefined;
  /** Do not encrypt the update file. */
  readonly isPlain?: boolean | undefined;
}

export interface BuildKeys extends Pick<BuildContext, 'signer' | 'updateSigner'> {
  /** The recipe, with what it takes from the keys. */
  readonly located: LocatedRecipe;
}

/**
 * @param say prints a sentence for the user
 * @throws BuildError `keys` if a key is missing, unreadable, expired or of the wrong kind
 */
export async function chooseBuildKeys(
  located: LocatedRecipe,
  recipeFile: string,
  { keys, fromKeys, isPlain }: KeyOptions,
  say: (text: string) => void,
): Promise<BuildKeys> {
  const directory = await chooseDirectory(located, recipeFile, keys);
  const plain = await readSigner(directory === null ? 'development' : { directory });
  const signer = located.recipe.update.source === undefined ? plain : await addUpdateRoot(plain, directory);
  const { signFile, updateKey } = fromKeys === undefined ? signer : await readSigner(fromKeys);
  return {
    located: await completeRecipe(located, directory, say),
    signer,
    updateSigner: { signFile, updateKey: isPlain ? undefined : updateKey },
  };
}

/**
 * Returns the directory of the keys; null for the development keys.
 * @throws BuildError if there are no keys, or the recipe has the example secret
 */
export async function chooseDirectory(
  located: LocatedRecipe,
  recipeFile: string,
  keys: KeyPlace | undefined,
): Promise<string | null> {
  if (keys === 'development') return null;
  const directory = await findKeys(located.recipe, recipeFile, keys?.directory);
  if (directory === null) throw new BuildError('keys', explainMissingKeys(located.recipe, recipeFile));
  refuseExampleSecret(located, recipeFile);
  return directory;
}

async function readSigner(place: KeyPlace): Promise<Signer> {
  return signerOf(
    place === 'development' ? await developmentKeys() : await readKeyDirectory(place.directory, new Date()),
  );
}

/**
 * Adds the newest root document of the update source to a signer, so that it becomes part of the image.
 * Machines trust this document, and therefore also the source's signing keys that it lists.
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
