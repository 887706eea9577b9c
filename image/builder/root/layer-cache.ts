/**
 * Keeps in the cache what the layers of `erofs.ts` do to the file system. A layer appends blocks. It also
 * changes a few earlier ones: the superblock, and the entries `..` below the directories that it moves.
 */
import { createReadStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { type Cache, cacheKey } from '../../base/cache/cache.ts';
import { CheckedFiles } from '../../base/cache/checked-files.ts';

export interface Layer {
  /** All that affects the layer's bytes, apart from the layers before it. Plain data. */
  readonly inputs: unknown;
  readonly append: () => Promise<void>;
}

/** An offset, and the block there in Base64. */
type Change = readonly [number, string];

const blockBytes = 4096;
const pieceBytes = 1024 * blockBytes;
/** Enough for the layers of a few images. */
const limits = { files: 512, bytes: 2 * 2 ** 30 };

/**
 * Appends the layers to the empty `dataFile`, from the cache where it has them intact.
 * @returns the file's size after each layer
 */
export async function appendLayers(cache: Cache, layers: readonly Layer[], dataFile: string) {
  const ends: number[] = [];
  const kept = await CheckedFiles.open(cache, 'root-layers');
  let below: unknown = null;
  for (const layer of layers) {
    const name = cacheKey([below, layer.inputs]);
    below = [name, (await restore(kept, name, dataFile)) ?? (await make(kept, name, dataFile, layer))];
    ends.push((await stat(dataFile)).size);
  }
  await kept.trim(limits);
  return ends;
}

/** Returns the checksums of the layer's two files. Or returns null, and leaves `dataFile` as it was. */
async function restore(kept: CheckedFiles, name: string, dataFile: string) {
  await using data = await open(dataFile, 'r+');
  const [{ size }, text] = [await data.stat(), [] as Buffer[]];
  const writeAt = async (bytes: Buffer, at: number): Promise<void> => {
    for (let done = 0; done < bytes.length;)
      done += (await data.write(bytes, done, bytes.length - done, at + done)).bytesWritten;
  };
  const changed = await kept.read(`${name}.changed`, (piece) => text.push(piece));
  const added = changed === null ? null : await kept.read(name, (piece, at) => writeAt(piece, size + at));
  if (added === null) return data.truncate(size).then(() => null);
  for (const [at, block] of JSON.parse(String(Buffer.concat(text))) as Change[])
    await writeAt(Buffer.from(block, 'base64'), at);
  return [changed, added];
}

async function make(kept: CheckedFiles, name: string, dataFile: string, { append }: Layer) {
  const { size } = await stat(dataFile);
  const [before, changes] = [[] as number[], [] as Change[]];
  await visitBlocks(dataFile, size, (block) => before.push(crc32(block)));
  await append();
  await visitBlocks(dataFile, size, (block, at) => {
    if (crc32(block) !== before[at / blockBytes]) changes.push([at, block.toString('base64')]);
  });
  return [
    await kept.write(`${name}.changed`, [Buffer.from(JSON.stringify(changes))]),
    await kept.write(name, createReadStream(dataFile, { start: size, highWaterMark: pieceBytes })),
  ];
}

async function visitBlocks(file: string, sizeBytes: number, visit: (block: Buffer, at: number) => void) {
  await using data = await open(file);
  const buffer = Buffer.allocUnsafe(pieceBytes);
  for (let at = 0; at < sizeBytes;) {
    const { bytesRead } = await data.read(buffer, 0, Math.min(pieceBytes, sizeBytes - at), at);
    if (bytesRead < blockBytes) throw new Error(`${file} ends within a block`);
    for (let start = 0; start + blockBytes <= bytesRead; start += blockBytes, at += blockBytes)
      visit(buffer.subarray(start, start + blockBytes), at);
  }
}
