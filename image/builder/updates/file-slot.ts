/**
 * Makes the parts of an update for slots in files, whose root is an archive. Its hash tree is a real one. The
 * kernel image has only the sections that describe the version.
 */
import { createReadStream } from 'node:fs';
import { stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { buildTree, hashBlockBytes, hashBlocks } from '../../../runtime/machine/updates/hash-tree.ts';
import {
  coffBytes,
  headerPointerOffset,
  sectionBytes,
  sectorBytes,
} from '../../../runtime/machine/updates/kernel-image.ts';
import { inBlocks } from '../../../runtime/machine/updates/slot-writer.ts';
import type { UpdateSource } from './write-update.ts';

const salt = Buffer.from('trivet');

const headerOffset = 64;

export function fileSlotSources(directory: string): UpdateSource[] {
  return (['root', 'verity', 'kernel'] as const).map((kind) => ({ kind, file: path.join(directory, kind) }));
}

/** Writes the files `verity` and `kernel` beside `root`, which has whole blocks. Returns the root hash. */
export async function describeRoot(directory: string, osRelease: string): Promise<string> {
  const root = path.join(directory, 'root');
  const leaves: Buffer[] = [];
  for await (const block of inBlocks(createReadStream(root), 256 * hashBlockBytes))
    leaves.push(hashBlocks(block, salt));
  const tree = buildTree(Buffer.concat(leaves), salt);
  const rootHash = hashBlocks(tree.subarray(0, hashBlockBytes), salt).toString('hex');
  // The tree begins after the block that dm-verity's superblock would have.
  await writeFile(path.join(directory, 'verity'), [Buffer.alloc(hashBlockBytes), tree]);
  const verity = `${(await stat(root)).size / hashBlockBytes},${salt.toString('hex')}`;
  const sections = { '.osrel': osRelease, '.cmdline': `roothash=${rootHash} trivet.verity=${verity}` };
  await writeFile(path.join(directory, 'kernel'), encodeSections(sections));
  return rootHash;
}

/** Writes a PE file without code, whose sections `runtime/machine/updates/kernel-image.ts` can read. */
function encodeSections(sections: Readonly<Record<string, string>>): Buffer {
  const head = Buffer.alloc(sectorBytes);
  head.write('MZ');
  head.writeUInt32LE(headerOffset, headerPointerOffset);
  head.write('PE', headerOffset);
  head.writeUInt16LE(Object.keys(sections).length, headerOffset + 6);
  let offset = head.length;
  const contents = Object.entries(sections).map(([name, text], index) => {
    const [content, at] = [Buffer.from(text), headerOffset + coffBytes + index * sectionBytes];
    head.write(name, at);
    // These are the sizes in memory and in the file, and the place in the file.
    head.writeUInt32LE(content.length, at + 8);
    head.writeUInt32LE(content.length, at + 16);
    head.writeUInt32LE(offset, at + 20);
    offset += content.length;
    return content;
  });
  return Buffer.concat([head, ...contents]);
}
