/** Writes the user's configuration to the boot partition while the image is written. */

import { readSync, writeSync } from 'node:fs';
import { open, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { ByteRange } from '../../../runtime/base/formats/fat/used.ts';
import { laterKernelMark, previousVersion } from '../../../runtime/base/previous-version.ts';
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import { planRootFile } from '../../base/formats/fat/root-file.ts';
import { pieces as piecesOfFile } from '../../builder/disk/write-disk.ts';
import type { Piece } from './image-source.ts';

/** A file that a device looks for on its boot partition. */
export interface BootFile {
  readonly name: 'trivet.yaml' | 'machine.yaml';
  readonly text: string;
  /** Names the file at the start of a message: the file's path on this machine, or "The settings". */
  readonly source: string;
  /** Whether the machine must restore its site before it starts the application. */
  readonly awaitsRestore?: boolean;
}

export interface BootConfig {
  readonly files: readonly BootFile[];
  readonly cache: Cache;
}

/**
 * Returns the image's pieces with the configuration on the boot partition. The boot partition is kept in a
 * temporary file until it is complete, so that the image can also come from a pipe. Because the configuration
 * is part of the pieces, it is also verified when the disk is read back.
 */
export async function* withBootConfig(
  pieces: AsyncIterable<Piece>,
  esp: ByteRange,
  config: BootConfig,
): AsyncGenerator<Piece> {
  await using work = await temporaryDirectory(config.cache, 'flashing');
  const file = path.join(work.directory, 'esp');
  // Only the owner may read the file, because a configuration can contain the cluster's secret.
  await writeFile(file, '', { mode: 0o600 });
  await using copy = await open(file, 'r+');
  await copy.truncate(esp.to - esp.from);
  for await (const { at, bytes } of pieces) {
    const end = at + bytes.length;
    const part = (from: number, to: number): Buffer =>
      bytes.subarray(Math.max(0, from - at), Math.max(0, Math.min(to, end) - at));
    const [before, inside, after] = [part(at, esp.from), part(esp.from, esp.to), part(esp.to, end)];
    if (before.length > 0) yield { at, bytes: before };
    if (inside.length > 0) await copy.write(inside, 0, inside.length, Math.max(at, esp.from) - esp.from);
    if (inside.length > 0 && end >= esp.to) {
      if (config.files.some(({ awaitsRestore }) => awaitsRestore)) await requireRestoring(file);
      for (const one of config.files) putFile(copy.fd, one);
      for await (const { at: within, piece } of piecesOfFile(file))
        yield { at: esp.from + within, bytes: piece };
    }
    if (after.length > 0) yield { at: Math.max(at, esp.to), bytes: after };
  }
}

async function requireRestoring(bootPartition: string): Promise<void> {
  if ((await readFile(bootPartition)).includes(laterKernelMark)) return;
  throw new BuildError(
    'usage',
    `The bundle is for a replacement, but Trivet ${previousVersion} or earlier has built this image, which would start without the site’s data. Build the image again with this version of Trivet.`,
  );
}

function putFile(descriptor: number, { name, text }: BootFile): void {
  const read = (at: number, length: number): Buffer => {
    const bytes = Buffer.alloc(length);
    readSync(descriptor, bytes, 0, length, at);
    return bytes;
  };
  const writes = planRootFile(read, name, Buffer.from(text));
  if (writes === 'full')
    throw new BuildError(
      'does-not-fit',
      `The boot partition has no room for ${name}: make the file smaller, or increase sizes.esp in the recipe.`,
    );
  if (writes === 'damaged')
    throw new BuildError(
      'not-an-image',
      `${name} cannot be written, because the boot partition has no intact FAT32 file system: fetch or build the image again.`,
    );
  for (const { at, bytes } of writes) writeSync(descriptor, bytes, 0, bytes.length, at);
}
