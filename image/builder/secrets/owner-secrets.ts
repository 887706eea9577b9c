/**
 * Collects the owner's private keys and the cluster's secret on this computer, to search results for them.
 */
import { createHash, createPublicKey } from 'node:crypto';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { constants, gunzipSync, inflateRawSync } from 'node:zlib';
import { personalDirectory } from '../../../runtime/cluster/operator/key-directories.ts';
import { formatBatchKey } from '../../../runtime/cluster/vouchers/format/batch-key.ts';
import { secretMinimumLength } from '../../../runtime/config/schema.ts';
import { findSudoUsersFile } from '../../base/process/sudo-user.ts';
import type { Recipe } from '../recipe/schema.ts';
import { ByteSearch, minPatternBytes, type Pattern } from './byte-search.ts';
import { findKeyTexts, parseKey, patternsOfKey, patternsOfText } from './patterns.ts';
import {
  isDependencyFolder,
  isKeyFile,
  isSecretFolder,
  ownKeyHeading,
  readText,
  secretOfRecipe,
} from './private-files.ts';
import { repositoryOf } from './project.ts';
import { entriesOf, keysIn } from './survey-folder.ts';

interface Secret {
  /** For messages, such as `the private key keys/image.key`. */
  readonly name: string;
  /** Whether machines need it in their own configuration, like the cluster's secret. */
  readonly isForMachines: boolean;
}

export interface OwnerSecrets {
  /** Gives the name of what it finds. */
  readonly all: ByteSearch<string>;
  /** The same without the secrets that belong into a machine's configuration. */
  readonly keys: ByteSearch<string>;
  /** Changes with the secrets. */
  readonly digest: string;
}

export interface SecretSources {
  /** The folder of the recipe or of the fleet. */
  readonly directory: string;
  readonly recipe?: Pick<Recipe, 'keys' | 'cluster' | 'operators'>;
  /** The value of `--keys`. */
  readonly keyDirectory?: string | null | undefined;
  readonly environment: NodeJS.ProcessEnv;
}

/** A search for keys enters this many folders, the nearest first. A recipe may lie in a huge repository. */
const maxFolders = 2000;
/** Deeper folders of a directory of keys are not read, so that a circle of links ends. */
const maxKeyDepth = 5;
/** Larger archives are no backups of keys. */
const maxArchiveBytes = 2 ** 20;
/** All site keys begin with the same field. */
const siteKeyStart = `s1.${Buffer.from('{"name":"').toString('base64url')}`;

export function readOwnerSecrets(sources: SecretSources): OwnerSecrets {
  const { directory, recipe, keyDirectory, environment } = sources;
  const project = listProject(path.resolve(directory));
  const folders = [
    keyDirectory,
    recipe?.keys && path.resolve(directory, recipe.keys),
    personalDirectory(environment),
    findSudoUsersFile(environment, '.config/trivet'),
    ...project.secretFolders,
  ].flatMap((folder) => (folder ? path.resolve(folder) : []));
  const ownFiles = [...new Set(folders)].flatMap((folder) => filesBelow(folder, directory));
  const direct = [
    ...ofSecret(recipe?.cluster?.secret, 'the cluster’s secret'),
    ...labelled(patternsOfText(siteKeyStart), 'the key of a site', true),
    ...ownFiles.flatMap(ofOwnFile),
    ...project.files.filter((file) => isKeyFile(file) || hasNamedKey(file, recipe)).flatMap(ofOwnFile),
    ...project.files.flatMap((file) => ofSecret(secretOfRecipe(file), `the cluster’s secret from ${file}`)),
    // The line break keeps this pattern from matching Trivet's own source code.
    ...labelled([Buffer.from(`${ownKeyHeading}-----`)], 'a private key of Trivet'),
  ];
  const search = new ByteSearch(direct);
  const patterns = [...direct, ...project.files.flatMap((file) => ofArchive(file, search))];
  const searchOf = (some: typeof patterns) =>
    new ByteSearch(some.map(({ bytes, label }) => ({ bytes, label: label.name })));
  return {
    all: searchOf(patterns),
    keys: searchOf(patterns.filter(({ label }) => !label.isForMachines)),
    digest: patterns.reduce((hash, { bytes }) => hash.update(bytes), createHash('sha256')).digest('hex'),
  };
}

/** Commands make their keys in the working directory, so that is searched too, without its subfolders. */
function listProject(directory: string): { files: string[]; secretFolders: string[] } {
  const [files, secretFolders] = [new Set<string>(), new Set<string>()];
  const waiting = new Set([directory, repositoryOf(directory)]);
  const list = (folder: string, enters: boolean): void => {
    for (const entry of entriesOf(folder)) {
      const file = path.join(folder, entry.name);
      if (entry.isFile()) files.add(file);
      else if (isSecretFolder(file)) secretFolders.add(file);
      else if (
        enters &&
        entry.isDirectory() &&
        !entry.name.startsWith('.') &&
        !isDependencyFolder(entry.name)
      )
        if (waiting.size < maxFolders) waiting.add(file);
    }
  };
  for (const folder of waiting) list(folder, true);
  for (const folder of [process.cwd(), path.resolve('fleet')]) list(folder, false);
  return { files: [...files], secretFolders: [...secretFolders] };
}

/** With `keys: .`, the subfolders are the application's. The bundles of a batch repeat the secret. */
function filesBelow(folder: string, projectDirectory: string, depth = 0): readonly string[] {
  const isShared = [path.resolve(projectDirectory), homedir()].includes(folder);
  const enters = !isShared && depth < maxKeyDepth && !existsSync(path.join(folder, 'credentials.csv'));
  return entriesOf(folder).flatMap((entry) => {
    const file = path.join(folder, entry.name);
    if (entry.isFile()) return file;
    // A link can lead to a file or to a folder.
    const isEntered = enters && !/^(bundles|labels)$/.test(entry.name);
    return [file, ...(isEntered ? filesBelow(file, projectDirectory, depth + 1) : [])];
  });
}

function ofOwnFile(file: string): readonly Pattern<Secret>[] {
  const text = readText(file) ?? '';
  const name = path.basename(file);
  if (name === 'secret') return ofSecret(text.trim(), `the cluster’s secret from ${file}`);
  if (name === 'update.key') return labelled(patternsOfText(text.trim()), `the key ${file}`, true);
  const [, claim] = /\bv1\.[\w-]+\.[\w-]{86}\.([\w-]{43})/.exec(text) ?? [];
  return [
    ...labelled(findKeyTexts(text).flatMap(patternsOfKey), `the private key ${file}`),
    ...labelled(patternsOfText(claim ?? ''), `the voucher in ${file}`, true),
  ];
}

/** Whether the recipe has the public half of a key in this file, as that of an operator or a factory. */
function hasNamedKey(file: string, recipe: SecretSources['recipe']): boolean {
  const named = [
    ...(recipe?.operators ?? []).map(({ key }) => key),
    ...(recipe?.cluster?.enrolment.vouchers ?? []),
  ];
  if (named.length === 0 || !/(\.key|\.pem|\/[^./]*)$/.test(file)) return false;
  return keysIn(file).some((text) => {
    const key = parseKey(text);
    if (key === null) return false;
    if (key.asymmetricKeyType === 'ed25519') return named.includes(formatBatchKey(key));
    return named.includes(createPublicKey(key).export({ format: 'der', type: 'spki' }).toString('base64'));
  });
}

/** The example and texts like `0123456789abcdef` are no secrets, and many programs contain them. */
function ofSecret(secret: string | undefined, name: string): readonly Pattern<Secret>[] {
  if (secret === undefined || secret.length < secretMinimumLength || secret.startsWith('change-me'))
    return [];
  const steps = [...secret].filter(
    (_, at) => Math.abs(secret.charCodeAt(at) - secret.charCodeAt(at - 1)) <= 1,
  );
  return steps.length > secret.length * 0.75 ? [] : labelled(patternsOfText(secret), name, true);
}

/** A compressed backup of the keys hides them from a search, so its own bytes become a pattern. */
function ofArchive(file: string, search: ByteSearch<Secret>): readonly Pattern<Secret>[] {
  const text = /\.(t?gz|zip)$/.test(file) ? readText(file, maxArchiveBytes) : null;
  if (text === null) return [];
  const bytes = Buffer.from(text, 'latin1');
  const found = unpack(bytes)
    .map((part) => search.find(part))
    .find(Boolean);
  const middle = bytes.subarray(bytes.length / 4, bytes.length / 4 + 256);
  return found && middle.length >= minPatternBytes
    ? labelled([middle], `${found.name}, packed in ${file}`)
    : [];
}

/** Returns the content of a gzip file, or of each compressed entry of a zip file. */
function unpack(bytes: Buffer): readonly Buffer[] {
  const options = { finishFlush: constants.Z_SYNC_FLUSH, maxOutputLength: 32 * maxArchiveBytes };
  const parts: Buffer[] = [];
  try {
    if (bytes[0] === 0x1f) return [gunzipSync(bytes, options)];
    for (let at = bytes.indexOf('PK\x03\x04'); at >= 0; at = bytes.indexOf('PK\x03\x04', at + 4)) {
      const start = at + 30 + bytes.readUInt16LE(at + 26) + bytes.readUInt16LE(at + 28);
      if (bytes.readUInt16LE(at + 8) === 8) parts.push(inflateRawSync(bytes.subarray(start), options));
    }
  } catch {
    // The rest is damaged or encrypted, and so reveals nothing.
  }
  return parts;
}

function labelled(all: readonly Buffer[], name: string, isForMachines = false): readonly Pattern<Secret>[] {
  return all.map((bytes) => ({ bytes, label: { name, isForMachines } }));
}
