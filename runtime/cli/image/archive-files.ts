/** Gives access to the files of a tar archive or a directory, without reading them into memory. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import {
  closeSync,
  createReadStream,
  fstatSync,
  openSync,
  readSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { isZstd, unpackZstd } from '../../base/encoding/unpack-zstd.ts';
import { decodeEntries, type StoredEntry } from '../../base/formats/tar/decode.ts';
import { messageOf } from '../../base/message-of.ts';
import { maxPieceBytes } from '../../components/images/protocol.ts';

export interface Content {
  readonly size: number;
  /** Returns fewer bytes at the end. */
  readonly read: (offset: number, length: number) => Buffer;
}

/** Returns null if there is no such file. */
export type ArchiveFiles = (name: string) => Content | null;

export const exportAdvice =
  'Write it with "docker save", "podman save", or "skopeo copy … oci-archive:FILE".';

/** The files stay readable until `stack` is disposed. Rejects with full sentences. */
export async function openArchive(file: string, stack: AsyncDisposableStack): Promise<ArchiveFiles> {
  const open = (name: string) => contentOf(stack.adopt(openSync(name, 'r'), closeSync));
  const found = statSync(file, { throwIfNoEntry: false });
  if (found === undefined) throw new Error(`There is no such file. ${exportAdvice}`);
  if (found.isDirectory())
    return (name) => {
      const inside = path.join(file, path.posix.resolve('/', name));
      return statSync(inside, { throwIfNoEntry: false })?.isFile() ? open(inside) : null;
    };
  const raw = found.isFile() ? open(file) : await spool(createReadStream(file), stack);
  const unpacked = decompress(raw);
  return filesIn(unpacked === null ? raw : await spool(unpacked, stack));
}

export async function* piecesOf({ size, read }: Content, from = 0): AsyncGenerator<Buffer> {
  for (let offset = from; offset < size; offset += maxPieceBytes) yield read(offset, maxPieceBytes);
}

function contentOf(descriptor: number): Content {
  const { size } = fstatSync(descriptor);
  const read = (offset: number, length: number): Buffer => {
    const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(length, size - offset)));
    return bytes.subarray(0, bytes.length && readSync(descriptor, bytes, 0, bytes.length, offset));
  };
  return { size, read };
}

/** Returns null if the content is not compressed. */
function decompress(content: Content): AsyncIterable<Buffer> | null {
  const start = content.read(0, 10);
  const magic = start.toString('latin1');
  if (magic.startsWith('\x1f\x8b')) return pipeline(piecesOf(content), createGunzip(), () => {});
  if (magic.startsWith('\xfd7zXZ')) return decompressWith('xz', content);
  if (/^BZh\d1AY&SY/.test(magic)) return decompressWith('bzip2', content);
  return isZstd(start) ? unpackZstd(piecesOf(content)) : null;
}

async function* decompressWith(program: string, content: Content): AsyncGenerator<Buffer> {
  const child = spawn(program, ['-dc'], { stdio: ['pipe', 'pipe', 'ignore'] });
  const ended = once(child, 'close').catch(() => [null]);
  pipeline(piecesOf(content), child.stdin, () => {});
  yield* child.stdout;
  if ((await ended)[0] !== 0) throw new Error(`the program ${program} has failed, or is not installed`);
}

/** The file has no name, so that it goes with this process. It is not in /tmp, which is often in memory. */
async function spool(pieces: AsyncIterable<Buffer>, stack: AsyncDisposableStack): Promise<Content> {
  const directory = process.env.TMPDIR || (process.platform === 'linux' ? '/var/tmp' : tmpdir());
  const file = path.join(directory, `trivet-${randomUUID()}`);
  try {
    const descriptor = stack.adopt(openSync(file, 'wx+', 0o600), closeSync);
    rmSync(file);
    for await (const piece of pieces) writeFileSync(descriptor, piece);
    return contentOf(descriptor);
  } catch (error) {
    const { syscall, code } = error as NodeJS.ErrnoException;
    throw new Error(
      syscall === undefined
        ? `It cannot be unpacked (${messageOf(error)}). ${exportAdvice}`
        : `It cannot be unpacked into ${directory} (${code}): set TMPDIR to a directory with enough space.`,
    );
  }
}

function filesIn(archive: Content): ArchiveFiles {
  const entries = new Map<string, StoredEntry>();
  try {
    for (const entry of decodeEntries(archive.read)) {
      if (entry.offset + entry.sizeBytes > archive.size) throw new Error('it is cut off');
      entries.set(path.posix.resolve('/', entry.name), entry);
    }
  } catch (error) {
    throw new Error(`It is not a complete tar archive (${messageOf(error)}). ${exportAdvice}`);
  }
  return (name) => {
    const named = entries.get(path.posix.resolve('/', name));
    // Docker saves a repeated layer as a link to the first one.
    const base = named?.kind === 'hardLink' ? '' : path.posix.dirname(name);
    const entry = named?.target ? entries.get(path.posix.resolve('/', base, named.target)) : named;
    if (entry?.kind !== 'file') return null;
    const size = entry.sizeBytes;
    return {
      size,
      read: (offset, length) => archive.read(entry.offset + offset, Math.min(length, size - offset)),
    };
  };
}
