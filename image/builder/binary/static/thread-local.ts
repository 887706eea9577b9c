/**
 * Places Node's thread-local block beside the blocks of the libraries. Each thread has all blocks in one
 * piece of memory, and code expects its own block at a fixed distance from the thread pointer.
 */
import { alignUp } from '../../../../runtime/base/formats/struct.ts';
import type { Architecture } from '../../../base/architecture.ts';
import { contentOf, type ElfFile, type Segment, segmentsOf } from '../../../base/formats/elf/file.ts';
import { findSymbols } from '../../../base/formats/elf/symbols.ts';
import { threadBlockBytes, threadBlockSymbol } from './generate.ts';
import type { NodeFacts } from './node-facts.ts';
import { refuseParts } from './refuse-parts.ts';

export interface PlacedThreadLocal {
  /** The segment as the linker laid it out. */
  readonly segment: Segment;
  /** The initial content of the whole segment. Null if the linker's content is complete. */
  readonly initial: Uint8Array | null;
}

/**
 * If Node's block comes first, the linker has already placed it with its content, so only its position is
 * checked. If Node's block comes last, it follows uninitialized data of the libraries. In that case, this
 * function builds the content of the whole segment, with Node's block at the end.
 */
export function placeThreadLocal(
  architecture: Architecture,
  facts: NodeFacts,
  linked: ElfFile,
): PlacedThreadLocal {
  const segment =
    segmentsOf(linked, 'threadLocal')[0] ??
    refuseParts('the linked part has no thread-local segment', 'link.ts');
  const block = findSymbols(linked, 'all', (name) => name === threadBlockSymbol)[0];
  const isFirst = architecture.elf.threadLocalBlock === 'first';
  const expected = isFirst ? 0 : segment.memorySize - threadBlockBytes(facts);
  if (block?.value !== expected) {
    refuseParts(
      `Node's thread-local block is at offset ${block?.value} of the thread-local segment (${segment.memorySize} bytes), not at offset ${expected}`,
      'link.ts: the position of thread-local.o in the order of objects is wrong',
    );
  }
  // If Node's block comes first, the ABI leaves 16 bytes between it and the thread pointer. If the block
  // comes last, it must end where the aligned segment ends.
  if (isFirst ? segment.alignment > 16 : segment.memorySize % segment.alignment !== 0) {
    refuseParts(`the thread-local segment needs an alignment of ${segment.alignment} bytes`, 'generate.ts');
  }
  if (isFirst) return { segment, initial: null };
  const initial = new Uint8Array(segment.memorySize);
  initial.set(contentOf(linked, segment));
  const { memorySize, alignment } = facts.threadLocal;
  initial.set(contentOf(facts.file, facts.threadLocal), segment.memorySize - alignUp(memorySize, alignment));
  return { segment, initial };
}
