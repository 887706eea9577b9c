/** Finds the directory of keys that belongs to a recipe, or to the project in the working directory. */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import {
  keyDirectoriesIn,
  personalKeysDirectory,
} from '../../../runtime/cluster/operator/key-directories.ts';
import { keyFingerprintOf } from '../../../runtime/machine/updates/encryption.ts';
import { BuildError } from '../../base/build-error.ts';
import { findSudoUsersFile } from '../../base/process/sudo-user.ts';
import { readRecipe } from '../recipe/parse.ts';
import type { Recipe } from '../recipe/schema.ts';
import { publicKeyFile } from './key-files.ts';
import { readUpdateKey } from './shared-secrets.ts';

/** The directory that `trivet keys create` makes by default. */
export const projectKeysDirectory = 'keys';

type KeyFields = Pick<Recipe, 'keys' | 'keyFingerprint'>;

/**
 * Returns the directory that `--keys` or the recipe's `keys` names, or else the one among the user's own that
 * has the recipe's fingerprint. Returns null if there is none.
 * @throws BuildError `keys` if a named directory is missing, or has other keys than the recipe demands
 */
export async function findKeys(
  { keys, keyFingerprint }: KeyFields,
  recipeFile: string,
  option: string | null = null,
): Promise<string | null> {
  const named = option ?? (keys && path.resolve(path.dirname(recipeFile), keys));
  if (named === undefined) return keyFingerprint === undefined ? null : await findPersonal(keyFingerprint);
  const place = option === null ? `${recipeFile}: keys` : '--keys';
  if (!existsSync(named))
    throw new BuildError(
      'keys',
      `${place}: there is no directory ${named}. Correct the path${option === null ? ', which is relative to the recipe' : ''}, or take the keys from your backup. If no machine has keys yet, run: trivet keys create --dir ${named}`,
    );
  const found = await fingerprintOfDirectory(named);
  if (keyFingerprint === undefined || found === undefined || found === keyFingerprint) return named;
  throw new BuildError(
    'keys',
    `${place}: ${named} has other keys than "keyFingerprint" in ${recipeFile} names, so the machines of this recipe would refuse the build. Leave out ${option === null ? '"keys"' : '--keys'}, or name the right directory. To change the recipe's keys on purpose, write: keyFingerprint: ${found}`,
  );
}

/** Says why `findKeys` has found nothing, and what to do. */
export function explainMissingKeys({ keyFingerprint }: KeyFields, recipeFile: string): string {
  const forTrying = 'For an image that is only for trying, and protects nothing, add --development.';
  if (keyFingerprint !== undefined)
    return `${recipeFile}: keyFingerprint: this computer does not have these keys. Copy their directory from your backup into ${personalKeysDirectory()}, or name it with --keys. ${forTrying}`;
  const create = hasProjectKeys() ? '' : 'run "trivet keys create", and ';
  return `${recipeFile} names no keys. For a new product, "trivet recipe new NAME" makes a recipe with keys. For this recipe, ${create}add --keys ${projectKeysDirectory}. ${forTrying}`;
}

/**
 * Returns the keys for a command without a recipe: those of the working directory's recipes, or `./keys`.
 * @param option the command's option that names a directory
 * @throws BuildError `keys` unless there is exactly one such directory
 */
export async function findProjectKeys(option: string, advice = ''): Promise<string> {
  const found = new Set<string>();
  for (const file of readdirSync('.').filter((name) => /\.ya?ml$/.test(name))) {
    // Other YAML files, such as a Compose file, are no valid recipes.
    const read = await readRecipe(file).catch(() => null);
    const directory = read && (await findKeys(read.recipe, file).catch(() => null));
    if (directory) found.add(directory);
  }
  if (found.size === 1) return [...found][0]!;
  if (hasProjectKeys()) return projectKeysDirectory;
  const problem =
    found.size === 0
      ? 'This folder has neither a directory "keys", nor a recipe whose keys are on this computer'
      : `The recipes in this folder have different keys (${[...found].join(', ')})`;
  throw new BuildError('keys', `${problem}. Name the directory of the keys with ${option}.${advice}`);
}

/** An application can have a folder with this name too. A copy for publishing has only `index.key`. */
function hasProjectKeys(): boolean {
  return [publicKeyFile, 'index.key'].some((name) => existsSync(path.join(projectKeysDirectory, name)));
}

export async function fingerprintOfDirectory(directory: string): Promise<string | undefined> {
  const updateKey = await readUpdateKey(directory);
  return updateKey && keyFingerprintOf(updateKey);
}

async function findPersonal(fingerprint: string): Promise<string | null> {
  const parents = [
    personalKeysDirectory(),
    findSudoUsersFile(process.env, '.config/trivet/keys') ?? [],
  ].flat();
  // The damaged keys of another recipe must not stop this build.
  for (const directory of parents.flatMap(keyDirectoriesIn))
    if ((await fingerprintOfDirectory(directory).catch(() => null)) === fingerprint) return directory;
  return null;
}
