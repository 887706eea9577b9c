/**
 * The keys of an update source, in a directory of keys. `index.key` signs indexes. `root.key` signs root
 * documents, so it is needed only to replace a key.
 */
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { writeFileDurably } from '../../../runtime/base/files/durable.ts';
import { rootPath } from '../../../runtime/machine/updates/source/root-document.ts';
import { publicKeyOf, signDocument } from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import type { KeyKind } from './image-keys.ts';
import { publicKeyFile, readPrivateKey, readPublicKey } from './key-files.ts';
import { finishReplacement } from './replace-key.ts';
import {
  formatSigned,
  makeRootContent,
  newestRoot,
  type RootDocument,
  type RootDocuments,
  readRoots,
} from './root-documents.ts';
import { readUpdateKey } from './shared-secrets.ts';

export interface SourceKeys {
  readonly kind: KeyKind;
  readonly indexKey: KeyObject;
  readonly roots: RootDocuments;
  /** The owner's first root document, if the source has that of the development keys in its place. */
  readonly unpublishedRoot?: RootDocument;
  /** Only encrypted updates need it. */
  readonly updateKey?: string | undefined;
}

const [rootKeyFile, indexKeyFile] = ['root.key', 'index.key'];

/**
 * Reads the keys with which `trivet publish` signs.
 * @throws `BuildError` `keys`
 */
export async function readSourceKeys(directory: string): Promise<SourceKeys> {
  const roots = await requireRoots(directory);
  const file = path.join(directory, indexKeyFile);
  if (!existsSync(file)) {
    throw new BuildError(
      'keys',
      `${file} is missing, and is needed to sign what you publish. Take it from your backup of the keys, or replace it: trivet keys replace index --dir ${directory}`,
    );
  }
  const indexKey = await readPrivateKey(file, 'ed25519');
  const { content } = newestRoot(roots);
  if (!content.index.keys.includes(publicKeyOf(indexKey))) {
    throw new BuildError(
      'keys',
      `${file} is not the key that ${rootPath(content.number)} beside it names. Copy both from the computer on which the key was replaced last.`,
    );
  }
  return { kind: 'operator', indexKey, roots, updateKey: await readUpdateKey(directory) };
}

/** @throws `BuildError` `keys` */
export async function requireRoots(directory: string): Promise<RootDocuments> {
  await finishReplacement(directory);
  const roots = await readRoots(directory);
  if (roots !== null) return roots;
  await readPublicKey(path.join(directory, publicKeyFile));
  throw new BuildError(
    'keys',
    `${directory} has no ${rootPath(1)}, which names the keys of the update source. Copy the folder "root" from your backup of the keys. If these keys never had one, run: trivet keys complete --dir ${directory}`,
  );
}

/**
 * Refuses a directory that has `index.key` but no `root.key`. Such a directory is an incomplete copy of
 * existing keys, and machines would not accept a newly made `root/1.json`.
 */
function requireOldDirectory(directory: string): void {
  const [hasRoot, hasIndex] = [rootKeyFile, indexKeyFile].map((name) =>
    existsSync(path.join(directory, name)),
  );
  if (hasRoot || !hasIndex) return;
  throw new BuildError(
    'keys',
    `${directory} has ${indexKeyFile}, but no ${rootPath(1)}. Copy the folder "root" too, from the directory in which the keys were made.`,
  );
}

/** Makes the keys and the first root document, unless the directory has them. It must have `image.pub`. */
export async function addSourceKeys(directory: string): Promise<void> {
  if ((await readRoots(directory)) !== null) return;
  requireOldDirectory(directory);
  const root = await provideKey(path.join(directory, rootKeyFile));
  const index = await provideKey(path.join(directory, indexKeyFile));
  const image = await readPublicKey(path.join(directory, publicKeyFile));
  const content = makeRootContent(1, { root, index, image });
  const document = signDocument(content, [root]);
  const file = path.join(directory, rootPath(1));
  mkdirSync(path.dirname(file), { recursive: true });
  // Write the root document last. If this run is interrupted earlier, the next run reuses the existing keys.
  writeFileDurably(file, formatSigned(document), 0o644);
}

async function provideKey(file: string): Promise<KeyObject> {
  if (!existsSync(file)) {
    const { privateKey } = generateKeyPairSync('ed25519');
    writeFileDurably(file, privateKey.export({ type: 'pkcs8', format: 'pem' }));
  }
  return readPrivateKey(file, 'ed25519');
}
