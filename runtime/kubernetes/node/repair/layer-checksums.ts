/**
 * Computes checksums of an unpacked layer. The agent has no capabilities, so files and directories that are
 * private to other users count only with their names and sizes.
 */
import { crc32 } from 'node:zlib';
import { lstat, open, readdir, readlink } from '../../../base/host/async-files.ts';

export interface LayerChecksums {
  /** Covers names, modes, sizes and the targets of links. */
  readonly listing: number;
  readonly content: number;
}

export type CheckDepth = keyof LayerChecksums;

const slash = Buffer.from('/');
const chunkBytes = 256 * 1024;

/** With the depth `listing`, no file is read, and `content` is 0. */
export async function checksumLayer(directory: string, depth: CheckDepth): Promise<LayerChecksums> {
  let [listing, content] = [0, 0];
  // A link leads to an image of the root file system, which is read-only.
  if ((await lstat(directory)).isSymbolicLink()) return { listing, content };
  const chunk = Buffer.allocUnsafe(chunkBytes);
  // Paths are bytes, because names need not be valid UTF-8.
  const visit = async (parent: Buffer): Promise<void> => {
    const names = (await readdir(parent, 'buffer')).sort(Buffer.compare);
    const files = names.map((name) => Buffer.concat([parent, slash, name]));
    for (const [index, stat] of (await Promise.all(files.map((file) => lstat(file)))).entries()) {
      const file = files[index]!;
      const detail = stat.isSymbolicLink() ? await readlink(file) : stat.isFile() ? stat.size : '';
      listing = crc32(`${names[index]}/${stat.mode}/${detail}\0`, listing);
      if (stat.isDirectory()) await visit(file).catch(ignoreForbidden);
      else if (depth === 'content' && stat.isFile()) await read(file, stat.size).catch(ignoreForbidden);
    }
  };
  const read = async (file: Buffer, size: number): Promise<void> => {
    await using handle = await open(file);
    for (let offset = 0; offset < size; offset += chunkBytes)
      content = crc32(
        chunk.subarray(0, (await handle.read(chunk, 0, chunkBytes, offset)).bytesRead),
        content,
      );
  };
  await visit(Buffer.from(directory)).catch(ignoreForbidden);
  return { listing, content };
}

/** Returns null for errors that damaged or missing files cause. Throws others, such as a lack of memory. */
export function nullIfDamaged(error: NodeJS.ErrnoException): null {
  if (['ENOENT', 'ENOTDIR', 'EISDIR', 'EIO'].includes(error.code ?? '')) return null;
  throw error;
}

function ignoreForbidden(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EACCES' && error.code !== 'ENAMETOOLONG') throw error;
}
