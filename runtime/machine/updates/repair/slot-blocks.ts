/**
 * Checks and replaces single blocks of a slot. Only the root hash is trusted: each block must have the digest
 * that its parent in the hash tree names. So blocks may come from anywhere.
 */

import { closeSync, fsyncSync, openSync, readSync, writeSync } from 'node:fs';
import type { VeritySlot } from '../../../base/helper.ts';
import { hashBlockBytes, hashBlocks } from '../hash-tree.ts';

/** A block of 4 KiB in the partition `root` or `verity`. */
export interface Block {
  readonly part: 'root' | 'verity';
  readonly index: number;
}

const digestBytes = 32;
const fanOut = hashBlockBytes / digestBytes;

export class SlotBlocks implements Disposable {
  readonly #files: Readonly<Record<Block['part'], number>>;
  readonly #slot: VeritySlot;
  readonly #salt: Buffer;
  /** The first block and the size of each level, from the top of the tree down to the root file system. */
  readonly #levels: readonly (Block & { readonly count: number })[];

  constructor(slot: VeritySlot, flags: 'r' | 'r+' = 'r') {
    this.#slot = slot;
    this.#salt = Buffer.from(slot.salt, 'hex');
    this.#files = { root: openSync(slot.data, flags), verity: openSync(slot.hashes, flags) };
    const counts = [Math.ceil(slot.blocks / fanOut)];
    while (counts[0]! > 1) counts.unshift(Math.ceil(counts[0]! / fanOut));
    // The tree begins after its superblock.
    const tree = counts.map((count, level) => {
      const index = counts.slice(0, level).reduce((sum, one) => sum + one, 1);
      return { part: 'verity' as const, index, count };
    });
    this.#levels = [...tree, { part: 'root', index: 0, count: slot.blocks }];
  }

  [Symbol.dispose](): void {
    for (const file of Object.values(this.#files)) closeSync(file);
  }

  /** Yields the damaged blocks. Those below a damaged block of the tree are found after its repair. */
  *damaged(level = 0, at = 0, digest: Buffer = Buffer.from(this.#slot.rootHash, 'hex')): Generator<Block> {
    const block = this.#blockAt(level, at);
    const bytes = this.#read(block, digest);
    if (bytes === null) return yield block;
    const end = Math.min((at + 1) * fanOut, this.#levels[level + 1]?.count ?? 0);
    for (let child = at * fanOut; child < end; child += 1)
      yield* this.damaged(level + 1, child, digestIn(bytes, child));
  }

  /** Null unless the block is intact. */
  read(block: Block): Buffer | null {
    return this.#read(block, this.#digestOf(block));
  }

  /** Writes the blocks that have the right content and are damaged. Returns how many those were. */
  write(blocks: readonly (Block & { readonly bytes: Buffer })[]): number {
    const wanted = blocks.filter(
      (block) => this.#matches(block.bytes, this.#digestOf(block)) && !this.read(block),
    );
    for (const { part, index, bytes } of wanted)
      writeSync(this.#files[part], bytes, 0, hashBlockBytes, index * hashBlockBytes);
    for (const file of Object.values(this.#files)) fsyncSync(file);
    return wanted.length;
  }

  #blockAt(level: number, at: number): Block {
    const { part, index } = this.#levels[level]!;
    return { part, index: index + at };
  }

  #digestOf({ part, index }: Block): Buffer | null {
    const level = this.#levels.findIndex(
      (one) => one.part === part && index >= one.index && index < one.index + one.count,
    );
    if (level <= 0) return level === 0 ? Buffer.from(this.#slot.rootHash, 'hex') : null;
    const at = index - this.#levels[level]!.index;
    const parent = this.read(this.#blockAt(level - 1, Math.floor(at / fanOut)));
    return parent && digestIn(parent, at);
  }

  #read({ part, index }: Block, digest: Buffer | null): Buffer | null {
    const bytes = Buffer.alloc(hashBlockBytes);
    try {
      readSync(this.#files[part], bytes, 0, hashBlockBytes, index * hashBlockBytes);
    } catch {
      // A disk replaces an unreadable sector when it is written.
      return null;
    }
    return this.#matches(bytes, digest) ? bytes : null;
  }

  #matches(bytes: Buffer, digest: Buffer | null): boolean {
    return bytes.length === hashBlockBytes && digest?.equals(hashBlocks(bytes, this.#salt)) === true;
  }
}

function digestIn(parent: Buffer, child: number): Buffer {
  const offset = (child % fanOut) * digestBytes;
  return parent.subarray(offset, offset + digestBytes);
}
