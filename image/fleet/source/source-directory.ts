/**
 * The directory of an update source: `CHANNEL.json`, `files/` and `root/`
 * (runtime/machine/updates/source/README.md). A file gets its final name only when it is complete and synced
 * to disk.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import path from 'node:path';
import { syncDirectory, writeFileDurably } from '../../../runtime/base/files/durable.ts';
import { indexPath } from '../../../runtime/machine/updates/source/channel-index.ts';
import { rootPath } from '../../../runtime/machine/updates/source/root-document.ts';
import {
  parseSignedDocument,
  type SignedDocument,
} from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { pieces, sha256OfFile } from '../../builder/disk/write-disk.ts';
import { formatSigned, type RootDocuments } from '../../builder/signing/root-documents.ts';

const filesDirectory = 'files';
const rootDirectory = path.dirname(rootPath(1));
/** The web server must be able to read the files. The user's umask applies too. */
const publicMode = 0o666;

/** @throws `BuildError` if the directory has other files but no update source, or cannot be created */
export function checkDirectory(directory: string): void {
  const names = listDirectory(directory);
  // Hidden files are ignored: a bucket, a repository or the root of a file system can have some.
  const others = names.filter((name) => !name.startsWith('.') && name !== 'lost+found');
  if (others.some((name) => name.endsWith('.key'))) {
    throw new BuildError(
      'publish',
      `${directory} has private keys, which a web server must never have. Name another directory.`,
    );
  }
  if (others.every((name) => [filesDirectory, rootDirectory].includes(name))) return;
  if (existsSync(path.join(directory, rootPath(1)))) return;
  throw new BuildError(
    'publish',
    others.includes('build.json')
      ? `${directory} is the output of a build. Name the directory of the update source first: trivet publish DIRECTORY IMAGE`
      : `${directory} has other files, but no update source. Name a new or empty directory, or the right one.`,
  );
}

/** Returns an empty list for a directory that can be created. */
function listDirectory(directory: string): readonly string[] {
  try {
    if (existsSync(directory)) return readdirSync(directory);
    if (statSync(path.dirname(path.resolve(directory))).isDirectory()) return [];
    throw new Error('the folder above it is a file');
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const reasons: Readonly<Record<string, string>> = {
      ENOENT: 'the folder above it does not exist',
      ENOTDIR: 'it is a file',
      EACCES: 'you are not allowed to read it',
    };
    throw new BuildError(
      'publish',
      `${directory} cannot be the directory of an update source: ${reasons[code ?? ''] ?? message}.`,
      { cause },
    );
  }
}

/**
 * Compares the published root documents with those in the directory of keys.
 * @throws `BuildError` if a published document differs, or is newer than all in the directory of keys
 */
export function requireSameRoots(directory: string, roots: RootDocuments): void {
  for (let number = 1; existsSync(path.join(directory, rootPath(number))); number += 1) {
    const file = path.join(directory, rootPath(number));
    const own = roots[number - 1];
    if (own === undefined) {
      throw new BuildError(
        'publish',
        `${file} is newer than your keys: a key was replaced on another computer. Copy the directory of keys from there.`,
      );
    }
    if (signedTextOf(file) === own.document.signed) continue;
    throw new BuildError(
      'publish',
      `${file} does not belong to your keys. Name the keys of this update source with --keys, or publish into another directory.`,
    );
  }
}

export function signedTextOf(file: string): string | null {
  try {
    return parseSignedDocument(readFileSync(file, 'utf8'), file).signed;
  } catch {
    return null;
  }
}

export function writeRoots(directory: string, roots: RootDocuments): void {
  mkdirSync(path.join(directory, rootDirectory), { recursive: true });
  for (const { document, content } of roots) {
    const file = path.join(directory, rootPath(content.number));
    if (!existsSync(file)) writeFileDurably(file, formatSigned(document), publicMode);
  }
}

export function writeIndex(directory: string, channel: string, document: SignedDocument): void {
  writeFileDurably(path.join(directory, indexPath(channel)), formatSigned(document), publicMode);
}

/** The path of an update in the source. */
export function updatePath(sha256: string): string {
  return `${filesDirectory}/${sha256}.update`;
}

/** The path of a patch in the source. */
export function patchPath(sha256: string): string {
  return `${filesDirectory}/${sha256}.patch`;
}

/** Copies an update into the source, unless it is there already. */
export async function storeUpdate(directory: string, source: string, sha256: string): Promise<void> {
  const file = path.join(directory, updatePath(sha256));
  if (existsSync(file) && (await sha256OfFile(file)) === sha256) return;
  mkdirSync(path.dirname(file), { recursive: true });
  const unfinished = `${file}.new`;
  try {
    if ((await copyDurably(source, unfinished)) !== sha256)
      throw new BuildError('publish', `${source} was changed while it was copied. Publish it again.`);
    renameSync(unfinished, file);
  } catch (error) {
    rmSync(unfinished, { force: true });
    throw error;
  }
  syncDirectory(path.dirname(file));
}

/** Returns the digest of the copy. */
async function copyDurably(source: string, target: string): Promise<string> {
  const hash = createHash('sha256');
  await using output = await open(target, 'w', publicMode);
  for await (const { piece } of pieces(source)) {
    hash.update(piece);
    await output.writeFile(piece);
  }
  await output.sync();
  return hash.digest('hex');
}

/**
 * Deletes the files that no index refers to.
 * @param named the paths of all files to keep, relative to the update source
 * @returns the paths of the deleted files
 */
export function deleteOtherFiles(directory: string, named: ReadonlySet<string>): readonly string[] {
  const all = readdirSync(path.join(directory, filesDirectory)).map((name) => `${filesDirectory}/${name}`);
  const unused = all.filter((file) => !named.has(file));
  for (const file of unused) rmSync(path.join(directory, file), { recursive: true });
  return unused;
}
