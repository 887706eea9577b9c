/**
 * Recognizes the files that Trivet leaves out of every shipped folder. The answers depend only on the folder,
 * so that each computer makes the same image from it. `require-no-secrets.ts` catches what these rules miss.
 */

import { existsSync, lstatSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { namesIn } from '../../../runtime/base/files/optional-files.ts';
import { contentOfFile } from '../../../runtime/base/image-archive/content.ts';
import { orNull } from '../../../runtime/base/or-null.ts';
import { rootPath } from '../../../runtime/machine/updates/source/root-document.ts';
import { recipeFields } from '../recipe/schema.ts';
import { publicKeyFile } from '../signing/key-files.ts';

/** `trivet`: keys, recipes and the output of builds. `login`: the credentials of other programs. */
export type PrivateKind = 'trivet' | 'login';

/** Larger files are data, and no keys or recipes. */
export const maxTextBytes = 2 ** 18;

/** The first line of a key file that the user can name freely. Readers of PEM skip it. */
export const ownKeyHeading = 'A private key of Trivet. No build ships it.\n';

/** The keys in a fleet's directory, by the names in `fleet/sites/keys/key-files.ts`. */
const fleetKeyName = /^((fleet|recovery|reports|personal)\.key|former-keys)$/;
const loginName = /^(\.git|\.git-credentials|\.npmrc|\.netrc|\.pypirc|\.envrc)$/;
const loginPath = /\/(\.aws\/credentials|\.docker\/config\.json)$/;
export const variablesName =
  /^#?\.env(?!.*[._-](example|sample|template|dist)$)([._~#-].*)?$|\.env([~#]|\.(bak|orig|sw[a-p]))?$/;

/** Packages bring sample keys and settings, which are not the user's. */
export function isDependencyFolder(name: string): boolean {
  return /^(node_modules|site-packages|dist-packages|vendor)$/.test(name);
}

export function privateKindOf(file: string): PrivateKind | null {
  const name = path.basename(file);
  if (loginName.test(name) || loginPath.test(file)) return 'login';
  const stats = lstatSync(file);
  if (stats.isDirectory())
    return isSecretFolder(file) || isOutputFolder(file) || isFleet(file) ? 'trivet' : null;
  if (!stats.isFile()) return null;
  if (isVariablesFile(file)) return 'login';
  return isKeyFile(file) || isRecipe(file) || isOutputFile(file) || isBackup(file) ? 'trivet' : null;
}

/** Textures have the ending `.env` too. */
export function isVariablesFile(file: string): boolean {
  const name = path.basename(file);
  return variablesName.test(name) && (/^\.|\.sw.$/.test(name) || readText(file)?.includes('\0') === false);
}

/**
 * Recognizes a directory of keys, a factory's batch and the keys of sites, which options can put anywhere.
 */
export function isSecretFolder(folder: string): boolean {
  const names = namesIn(folder);
  if (names.includes(publicKeyFile) && names.some((name) => name.endsWith('.key'))) return true;
  if (names.includes('manifest.json.sig') && names.includes('bundles')) return true;
  if (path.basename(folder) === 'former-keys') return isFleet(path.dirname(folder));
  const credentials = names.includes('credentials.csv') && readText(path.join(folder, 'credentials.csv'));
  return credentials ? credentials.startsWith('site,access key,secret key\n') : false;
}

/** Recognizes a key of Trivet that lies among other files. */
export function isKeyFile(file: string): boolean {
  const name = path.basename(file);
  if (fleetKeyName.test(name) && isFleet(path.dirname(file))) return true;
  if (/^(factory|operator)\.key$/.test(name) && existsSync(file.replace(/key$/, 'pub'))) return true;
  if (name === 'site-key.yaml') return true;
  return /\.(key|pem)$/.test(name) && readText(file)?.startsWith(ownKeyHeading) === true;
}

function isFleet(folder: string): boolean {
  const file = path.join(folder, 'fleet.json');
  return existsSync(file) && readText(file, Number.POSITIVE_INFINITY)?.includes('"fleetKey"') === true;
}

export function isOutputFolder(folder: string): boolean {
  const names = namesIn(folder);
  if (names.some((name) => /^trivet-.*\.(raw|recipe\.yaml)$/.test(name))) return true;
  if (readText(path.join(folder, rootPath(1)))?.includes('trivet-root-1') && names.includes('files'))
    return true;
  if (names.some(isUpdateName) && names.every((name) => name === '.gitignore' || isUpdateName(name)))
    return true;
  const isOutput = (name: string) => name === '.gitignore' || isOutputFolder(path.join(folder, name));
  return path.basename(folder) === 'out' && names.length > 0 && names.every(isOutput);
}

function isUpdateName(name: string): boolean {
  return /^trivet-.*\.update$/.test(name);
}

function isBackup(file: string): boolean {
  if (!file.endsWith('.backup')) return false;
  const start = contentOfFile(file).read(0, 32);
  return /^(trivet backup |age-encryption\.org)/.test(start.toString('latin1'));
}

/** With `--out .`, the output lies among the project's files. */
function isOutputFile(file: string): boolean {
  if (!path.basename(file).startsWith('trivet-')) return false;
  const stems = namesIn(path.dirname(file)).flatMap((name) => /^(.*\.)recipe\.yaml$/.exec(name)?.[1] ?? []);
  return stems.some((stem) => path.basename(file).startsWith(stem));
}

/** Recognizes any recipe, a machine's configuration, and the copies that editors make. */
export function isRecipe(file: string): boolean {
  if (/\.ya?ml\.sw[a-p]$/.test(file)) return true;
  const text = readYaml(file);
  // A placeholder for a variable is no secret.
  const hasSecret = /^["']?[^\s"'${]/.test(secretIn(text) ?? '');
  return (
    hasRecipeFields(text) ||
    (hasSecret && (hasOnlyRecipeFields(text) || path.basename(file) === 'trivet.yaml'))
  );
}

/** Returns `cluster.secret` of a recipe, unless it is a placeholder. */
export function secretOfRecipe(file: string): string | undefined {
  const text = readYaml(file);
  return hasRecipeFields(text)
    ? /^["']?([\w+/=.-]+)["']?\s*($|[#,}])/.exec(secretIn(text) ?? '')?.[1]
    : undefined;
}

function readYaml(file: string): string {
  return (/\.ya?ml([~#]|\.(bak|orig|old|save|~\d+~))?$/.test(file) && readText(file)) || '';
}

/** An application's own files can have such fields too, and must not vanish. So the test is strict. */
function hasRecipeFields(text: string): boolean {
  const has = (pattern: string): boolean => new RegExp(`^(${pattern})`, 'm').test(text);
  if (!hasOnlyRecipeFields(text)) return false;
  if (has('extends:')) return has('(cluster|compose|keyFingerprint|charts|addons|network|update|node):');
  return has('architecture:[^a-z]*(x86_64|arm64)') && has('target:');
}

function hasOnlyRecipeFields(text: string): boolean {
  return (text.match(/^[\w-]+(?=:)/gm) ?? []).every((field) => Object.hasOwn(recipeFields.shape, field));
}

function secretIn(text: string): string | undefined {
  const [section = ''] = /^cluster:.*(\r?\n([ \t#].*)?)*/m.exec(text) ?? [];
  return /^[^#\n]*?[\s{,]secret: *(.*)/m.exec(section)?.[1];
}

/** Returns null for a large or unreadable file, and for all that is no file. */
export function readText(file: string, maxBytes = maxTextBytes): string | null {
  const stats = orNull(() => statSync(file));
  return stats?.isFile() && stats.size <= maxBytes ? orNull(() => readFileSync(file, 'latin1')) : null;
}
