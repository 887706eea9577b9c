/** Unpacks tar archives with the same result for every user, umask and host. */
import fs from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { decodeEntries, type StoredEntry } from '../../../../runtime/base/formats/tar/decode.ts';
import { BuildError } from '../../../base/build-error.ts';
import { decompress } from './decompress.ts';

export interface TarFile extends Pick<StoredEntry, 'name' | 'kind' | 'mode' | 'target' | 'modifiedAt'> {
  readonly content: Buffer;
}

/** Returns the entries, with names that have neither "./" before them nor "/" after them. */
export function listTar(archive: Buffer): readonly TarFile[] {
  const read = (offset: number, length: number): Buffer => archive.subarray(offset, offset + length);
  return [...decodeEntries(read)]
    .map((entry) => ({
      ...entry,
      name: entry.name.replace(/^\.(\/|$)|\/$/g, ''),
      content: read(entry.offset, entry.sizeBytes),
    }))
    .filter(({ name }) => name !== '');
}

export async function readTarFile(file: string): Promise<readonly TarFile[]> {
  return listTar(await decompress(file, await readFile(file)));
}

/**
 * Writes the entries below `directory`. Existing files are replaced. A link to a directory stays, as with
 * dpkg, so that files for /lib arrive in /usr/lib.
 */
export async function extractTar(entries: readonly TarFile[], directory: string): Promise<void> {
  fs.mkdirSync(directory, { recursive: true });
  const root = fs.realpathSync.native(directory);
  for (const entry of entries) {
    placeEntry(root, entry);
    await setImmediate();
  }
}

function placeEntry(root: string, { name, kind, mode, target, content, modifiedAt }: TarFile): void {
  const file = locate(root, name);
  const existing = fs.lstatSync(file, { throwIfNoEntry: false });
  if (kind === 'directory') {
    if (existing?.isSymbolicLink()) return;
    fs.mkdirSync(file, { recursive: true });
    // The owner must be able to fill the directory, and to delete it later.
    fs.chmodSync(file, mode | 0o700);
    return;
  }
  if (existing?.isDirectory()) {
    if (kind === 'link' && fs.readdirSync(file).length > 0) return;
    fs.rmdirSync(file);
  } else if (existing) fs.unlinkSync(file);
  if (kind === 'link') fs.symlinkSync(target, file);
  else if (kind === 'hardLink') fs.linkSync(locate(root, target), file);
  else if (kind === 'file') {
    fs.writeFileSync(file, content);
    fs.chmodSync(file, mode);
    fs.utimesSync(file, modifiedAt, modifiedAt);
  } else throw refuse(name, 'is neither a file, a directory nor a link');
}

/** Creates the directories above an entry, and returns its path. Links must stay inside of the tree. */
function locate(root: string, name: string): string {
  const parts = name.split('/');
  if (parts.includes('..')) throw refuse(name, 'leaves the directory');
  let parent = root;
  for (const part of parts.slice(0, -1)) {
    parent = path.join(parent, part);
    const found = fs.lstatSync(parent, { throwIfNoEntry: false });
    if (found === undefined) {
      fs.mkdirSync(parent);
      fs.chmodSync(parent, 0o755);
    } else if (found.isSymbolicLink()) {
      parent = fs.existsSync(parent) ? fs.realpathSync.native(parent) : '';
      if (!`${parent}${path.sep}`.startsWith(`${root}${path.sep}`))
        throw refuse(name, 'leaves the directory through a link');
    }
  }
  return path.join(parent, parts.at(-1)!);
}

function refuse(name: string, reason: string): BuildError {
  return new BuildError('damaged-input', `A package cannot be unpacked: its entry ${name} ${reason}.`);
}
