/** Finds the directories of the operator's keys on the workstation. */
import path from 'node:path';
import { existsSync, readdirSync, readFileSync } from '../../base/host/files.ts';
import { os } from '../../base/host/system.ts';

export const operatorKeyFile = 'operator.key';
export const operatorPublicFile = 'operator.pub';
/** Has the `keyFingerprint` by which recipes name a directory of keys. */
export const fingerprintFile = 'fingerprint';

/** The default directory of the user's keys: `$XDG_CONFIG_HOME/trivet`, or `~/.config/trivet`. */
export function personalDirectory(environment: NodeJS.ProcessEnv = process.env): string {
  return path.join(environment.XDG_CONFIG_HOME || path.join(os.homedir(), '.config'), 'trivet');
}

/** The directory in which `trivet recipe new` makes a directory of keys for each recipe. */
export function personalKeysDirectory(): string {
  return path.join(personalDirectory(), 'keys');
}

export function keyDirectoriesIn(parent: string): string[] {
  return existsSync(parent)
    ? readdirSync(parent)
        .toSorted()
        .map((name) => path.join(parent, name))
    : [];
}

/**
 * Returns the directories that have an operator's key, the most likely one first: `keys` in the working
 * directory, the keys of the recipes there, the user's personal directory, and the keys of other recipes.
 */
export function operatorDirectories(): string[] {
  const hasKey = (directory: string): boolean => existsSync(path.join(directory, operatorKeyFile));
  const ofRecipes = keyDirectoriesIn(personalKeysDirectory()).filter(hasKey);
  const recipes = ofRecipes.length === 0 ? '' : readProjectRecipes();
  const isOfProject = (directory: string): boolean => {
    const fingerprint = readIfPossible(path.join(directory, fingerprintFile)).trim();
    return fingerprint !== '' && recipes.includes(fingerprint);
  };
  return [...new Set(['keys', ...ofRecipes.filter(isOfProject), personalDirectory(), ...ofRecipes])].filter(
    hasKey,
  );
}

/** Returns the first of `operatorDirectories`, or else the personal directory. */
export function operatorDirectory(): string {
  return operatorDirectories()[0] ?? personalDirectory();
}

/** Returns the directory that has the private half of one of these keys. Default: `operatorDirectory`. */
export function directoryOfOperators(publicKeys: readonly string[]): string {
  const isNamed = (directory: string): boolean =>
    publicKeys.includes(readIfPossible(path.join(directory, operatorPublicFile)).trim());
  return operatorDirectories().find(isNamed) ?? operatorDirectory();
}

function readProjectRecipes(): string {
  return readdirSync('.')
    .filter((name) => /\.ya?ml$/.test(name))
    .map(readIfPossible)
    .join('\n');
}

/** These files only decide which key is tried first, so an unreadable one counts as empty. */
function readIfPossible(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
