/**
 * Replaces a key of an update source. The next root document names the new key. Machines accept the document
 * because the root keys of both the previous and the new document have signed it.
 *
 * The document is written before the key file gets its final name. After a power cut between these two steps,
 * `finishReplacement` does the rest.
 */
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { existsSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { syncDirectory, writeFileDurably } from '../../../runtime/base/files/durable.ts';
import {
  type RootContent,
  readNextRoot,
  rootPath,
} from '../../../runtime/machine/updates/source/root-document.ts';
import { publicKeyOf, signDocument } from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { lockDirectory } from '../../base/process/directory-lock.ts';
import { publicKeyPemOf } from './image-keys.ts';
import { publicKeyFile, readPrivateKey } from './key-files.ts';
import {
  formatSigned,
  newestRoot,
  type RootDocuments,
  readRoots,
  type SourceKeyName,
  sourceKeyNames,
} from './root-documents.ts';

export interface Replacement {
  /** The number of the new root document. */
  readonly number: number;
  /** The file with the old key. Null if the old key was not in the directory. */
  readonly oldKeyFile: string | null;
}

/** @throws `BuildError` `keys`, for example if `root.key` is missing */
export async function replaceKey(directory: string, name: SourceKeyName): Promise<Replacement> {
  await requireRoots(directory);
  using _lock = await lockDirectory(directory);
  await finish(directory);
  const roots = await requireRoots(directory);
  const trusted = newestRoot(roots).content;
  const rootKey = await readRootKey(directory, trusted);
  const { privateKey } = generateKeyPairSync('ed25519');
  const content = withKey(trusted, name, publicKeyOf(privateKey));
  const document = signDocument(content, name === 'root' ? [rootKey, privateKey] : [rootKey]);
  readNextRoot(trusted, document);
  const hadKey = existsSync(keyFile(directory, name));
  writeFileDurably(nextKeyFile(directory, name), privateKey.export({ type: 'pkcs8', format: 'pem' }));
  writeFileDurably(path.join(directory, rootPath(content.number)), formatSigned(document), 0o644);
  await finish(directory);
  return { number: content.number, oldKeyFile: hadKey ? oldKeyFile(directory, name, trusted.number) : null };
}

/**
 * Writes the next root document with the same keys.
 * @throws `BuildError` `keys` if `root.key` is missing
 */
export async function repeatRoot(directory: string): Promise<void> {
  using _lock = await lockDirectory(directory);
  const trusted = newestRoot(await requireRoots(directory)).content;
  const content = { ...trusted, number: trusted.number + 1 };
  const document = signDocument(content, [await readRootKey(directory, trusted)]);
  writeFileDurably(path.join(directory, rootPath(content.number)), formatSigned(document), 0o644);
}

async function requireRoots(directory: string): Promise<RootDocuments> {
  const roots = await readRoots(directory);
  if (roots !== null) return roots;
  throw new BuildError(
    'keys',
    `${directory} has no ${rootPath(1)}, so machines could not learn a new key. Name the directory of your keys with --dir.`,
  );
}

/** Finishes a replacement that was interrupted. Every reader of the keys calls this first. */
export async function finishReplacement(directory: string): Promise<void> {
  if (!sourceKeyNames.some((name) => existsSync(nextKeyFile(directory, name)))) return;
  using _lock = await lockDirectory(directory);
  await finish(directory);
}

async function finish(directory: string): Promise<void> {
  const roots = await readRoots(directory);
  for (const name of sourceKeyNames) {
    const next = nextKeyFile(directory, name);
    if (!existsSync(next)) continue;
    const key = await readPrivateKey(next, 'ed25519');
    if (roots !== null && isNamed(roots, name, key)) {
      const file = keyFile(directory, name);
      const lastNumber = newestRoot(roots).content.number - 1;
      if (existsSync(file)) renameSync(file, oldKeyFile(directory, name, lastNumber));
      if (name === 'image') writeFileDurably(path.join(directory, publicKeyFile), publicKeyPemOf(key), 0o644);
      renameSync(next, file);
      syncDirectory(directory);
    } else {
      // No root document names this key: the power failed before the document was written.
      rmSync(next);
    }
  }
}

function isNamed(roots: RootDocuments, name: SourceKeyName, key: KeyObject): boolean {
  const { content } = newestRoot(roots);
  return content[name === 'image' ? 'images' : name].keys.includes(publicKeyOf(key));
}

function withKey(content: RootContent, name: SourceKeyName, publicKey: string): RootContent {
  const keys = [publicKey];
  const next = { ...content, number: content.number + 1 };
  switch (name) {
    case 'root':
      return { ...next, root: { ...content.root, keys } };
    case 'index':
      return { ...next, index: { keys } };
    case 'image':
      return { ...next, images: { keys } };
  }
}

async function readRootKey(directory: string, trusted: RootContent): Promise<KeyObject> {
  const file = keyFile(directory, 'root');
  if (!existsSync(file)) {
    throw new BuildError(
      'keys',
      `${file} is not here, and only the root key can replace a key. Copy it from the place where you keep it, and remove it again afterwards. If it is lost: docs/keys.md`,
    );
  }
  const key = await readPrivateKey(file, 'ed25519');
  if (trusted.root.keys.includes(publicKeyOf(key))) return key;
  throw new BuildError(
    'keys',
    `${file} is not the root key that ${rootPath(trusted.number)} names. Take the right one from your backup of the keys.`,
  );
}

function keyFile(directory: string, name: SourceKeyName): string {
  return path.join(directory, `${name}.key`);
}

/** The file that holds a new key until a root document names the key. It is then renamed to `NAME.key`. */
function nextKeyFile(directory: string, name: SourceKeyName): string {
  return path.join(directory, `next-${name}.key`);
}

/** @param number the last root document that names this key */
function oldKeyFile(directory: string, name: SourceKeyName, number: number): string {
  return path.join(directory, `${name}-${number}.key`);
}
