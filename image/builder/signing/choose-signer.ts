/**
 * Chooses the keys of a build. In order of preference: the keys from the command line, the keys from the
 * recipe, the development keys.
 */
import path from 'node:path';
import { developmentKeys } from './development-keys.ts';
import { readKeyDirectory } from './key-directory.ts';
import { type Signer, signerOf } from './signer.ts';

export interface KeyChoice {
  /** The value of `--keys`, relative to the working directory. */
  readonly option: string | null;
  /** The recipe's `keys`, relative to the recipe. */
  readonly recipe: string | undefined;
  readonly recipeFile: string;
}

/** Returns null when neither the command line nor the recipe names a directory. */
export function chosenKeyDirectory({ option, recipe, recipeFile }: KeyChoice): string | null {
  return option ?? (recipe === undefined ? null : path.resolve(path.dirname(recipeFile), recipe));
}

/** @throws BuildError with the code `keys` if a key is missing, unreadable, expired or of the wrong kind */
export async function chooseSigner(choice: KeyChoice): Promise<Signer> {
  const directory = chosenKeyDirectory(choice);
  return signerOf(
    directory === null ? await developmentKeys() : await readKeyDirectory(directory, new Date()),
  );
}
