/**
 * Merges three parts into one static executable: Node, the linked part from link.ts (SQLite, the static C and
 * C++ libraries and the startup code), and the application blob. The functions work on bytes in memory. Only
 * the kernel loads the result; no dynamic loader is needed.
 */
import { alignUp } from '../../../../runtime/base/formats/struct.ts';
import type { Architecture } from '../../../base/architecture.ts';
import {
  contentOf,
  type ElfFile,
  endOf,
  readElf,
  readSections,
  type Segment,
  segmentsOf,
} from '../../../base/formats/elf/file.ts';
import * as layout from '../../../base/formats/elf/layout.ts';
import { encodeNote } from '../../../base/formats/elf/notes.ts';
import { rewriteHeaders } from '../../../base/formats/elf/write.ts';
import type { NodeFacts } from './node-facts.ts';
import { refuseParts } from './refuse-parts.ts';
import { placeThreadLocal } from './thread-local.ts';

/** Node runs the application in the ELF note with this name if the character after `fuseMark` is 1. */
export const applicationNote = 'NODE_SEA_BLOB';
const fuseMark = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2:';

export interface MergeOptions {
  readonly architecture: Architecture;
  readonly facts: NodeFacts;
  readonly linked: Uint8Array;
  readonly application: Uint8Array;
}

/** @throws BuildError `unexpected-node` if the parts do not fit together. */
export function mergeExecutable({ architecture, facts, ...parts }: MergeOptions): Uint8Array {
  const node = facts.file;
  const linked = readElf(parts.linked) ?? refuseParts('the linked part is not an ELF file', 'link.ts');
  checkReach(facts, linked, architecture);
  const file = new FileLayout(architecture.elf.pageSize, nodeLength(node));
  const linkedSegments = segmentsOf(linked, 'load').map((segment) =>
    file.place(segment, contentOf(linked, segment)),
  );
  const threadLocal = placeThreadLocal(architecture, facts, linked);
  const note = encodeNote(applicationNote, parts.application);
  const initial = threadLocal.initial ?? new Uint8Array();
  const data = file.place(readOnlyBehind(linkedSegments), Buffer.concat([initial, note]));
  const segments = [
    ...segmentsOf(node, 'load'),
    ...linkedSegments,
    data,
    threadLocal.initial === null
      ? { ...threadLocal.segment, fileOffset: fileOffsetIn(linkedSegments, threadLocal.segment.address) }
      : partOf(data, 'threadLocal', 0, initial.length, threadLocal.segment.alignment),
    partOf(data, 'note', initial.length, note.length, 4),
    ...segmentsOf(node, 'stack'),
    ...segmentsOf(node, 'exceptionFrames'),
  ];
  const bytes = file.toBytes(node.bytes);
  blowFuse(bytes.subarray(0, nodeLength(node)));
  clearLoaderSections(bytes, node);
  rewriteHeaders(bytes, { entry: linked.entry, segments: withTable(segments, facts) });
  return bytes;
}

/** Makes a read-only segment at an address above all others. The address is aligned for every page size. */
function readOnlyBehind(segments: readonly Segment[]): Segment {
  return {
    type: layout.segmentType.load,
    flags: layout.segmentFlag.read,
    address: alignUp(Math.max(...segments.map(endOf)), 0x10000),
    // Set when the segment is placed in the file.
    fileOffset: 0,
    fileSize: 0,
    memorySize: 0,
    alignment: 0,
  };
}

/**
 * The length of Node's file up to the end of its loaded segments. Section headers, symbols and debugging
 * information follow after these segments and are left out.
 */
function nodeLength(node: ElfFile): number {
  return Math.max(...segmentsOf(node, 'load').map((segment) => segment.fileOffset + segment.fileSize));
}

/**
 * Checks that the linked part is near enough to Node. The linked part calls Node with plain branches, whose
 * range is limited. Calls from Node go through its global offset table, and reach every address.
 */
function checkReach(facts: NodeFacts, linked: ElfFile, { elf }: Architecture): void {
  const end = Math.max(...segmentsOf(linked, 'load').map(endOf));
  if (end - facts.text.start >= elf.branchRangeBytes) {
    refuseParts(
      `Node's code begins at 0x${facts.text.start.toString(16)} and the linked part ends at 0x${end.toString(16)}, which is farther than a branch reaches`,
      'node-facts.ts, linkedAddress',
    );
  }
}

/** Puts the PT_PHDR entry first, and checks that Node's program header table has room for all entries. */
function withTable(segments: readonly Segment[], facts: NodeFacts): readonly Segment[] {
  const { file } = facts;
  const start = file.segmentTable.fileOffset;
  // The new table may overwrite the loader's name and the notes that follow the old table, because a static
  // program does not need them. It must end before `.gnu.hash`.
  const room = (readSections(file).find(({ name }) => name === '.gnu.hash')?.fileOffset ?? 0) - start;
  const sizeBytes = (segments.length + 1) * layout.programHeaderSize;
  if (sizeBytes > room) {
    refuseParts(
      `Node's program header table has room for ${Math.max(0, Math.floor(room / layout.programHeaderSize))} entries, and ${segments.length + 1} are needed`,
      'merge.ts, withTable',
    );
  }
  const first = segmentsOf(file, 'load')[0];
  if (first?.fileOffset !== 0)
    return refuseParts("Node's first segment does not contain the ELF headers", 'merge.ts, withTable');
  return [partOf(first, 'programHeaders', start, sizeBytes, 8), ...segments];
}

/**
 * Sets the fuse, so that Node runs its application. `bytes` must be only Node's own part, because the
 * application may contain the same text.
 */
function blowFuse(bytes: Buffer): void {
  const at = bytes.indexOf(fuseMark);
  const next = bytes.indexOf(fuseMark, at + 1);
  const state = at + fuseMark.length;
  if (at < 0 || next >= 0 || bytes[state] !== '0'.charCodeAt(0)) {
    refuseParts('Node must contain the unset SEA fuse exactly once', 'merge.ts, blowFuse');
  }
  bytes.write('1', state);
}

/** Overwrites the sections that only the dynamic loader needs. Zeros are used because they compress well. */
function clearLoaderSections(bytes: Buffer, node: ElfFile): void {
  const loaders = /^\.(interp|note\..*|gnu\.hash|dynsym|dynstr|gnu\.version(_r)?|rela\.(dyn|plt))$/;
  for (const { name, fileOffset, sizeBytes } of readSections(node)) {
    if (loaders.test(name)) bytes.fill(0, fileOffset, fileOffset + sizeBytes);
  }
}

/** Makes a segment that describes a part of another segment. */
function partOf(
  segment: Segment,
  type: keyof typeof layout.segmentType,
  offset: number,
  sizeBytes: number,
  alignment: number,
): Segment {
  return {
    type: layout.segmentType[type],
    flags: layout.segmentFlag.read,
    alignment,
    fileOffset: segment.fileOffset + offset,
    address: segment.address + offset,
    fileSize: sizeBytes,
    memorySize: sizeBytes,
  };
}

function fileOffsetIn(segments: readonly Segment[], address: number): number {
  const holder = segments.find((segment) => address >= segment.address && address < endOf(segment));
  if (!holder)
    return refuseParts(
      `no segment of the linked part contains the address 0x${address.toString(16)}`,
      'merge.ts',
    );
  return address - holder.address + holder.fileOffset;
}

class FileLayout {
  readonly #pageSize: number;
  readonly #headLength: number;
  readonly #pieces: { readonly offset: number; readonly content: Uint8Array }[] = [];
  #length: number;

  /** @param headLength the length in bytes of the existing content, which stays at the start of the file. */
  constructor(pageSize: number, headLength: number) {
    this.#pageSize = pageSize;
    this.#headLength = headLength;
    this.#length = headLength;
  }

  /**
   * Appends a segment's content at a file offset that is congruent to the segment's address modulo the page
   * size.
   * @returns the segment with its new offset and sizes.
   */
  place(segment: Segment, content: Uint8Array): Segment {
    const distance = (segment.address - this.#length) % this.#pageSize;
    const fileOffset = this.#length + (distance < 0 ? distance + this.#pageSize : distance);
    this.#pieces.push({ offset: fileOffset, content });
    this.#length = fileOffset + content.length;
    return {
      ...segment,
      fileOffset,
      fileSize: content.length,
      alignment: this.#pageSize,
      memorySize: Math.max(segment.memorySize, content.length),
    };
  }

  /** Returns the whole file, which begins with `head`. The gaps between the parts are filled with zeros. */
  toBytes(head: Uint8Array): Buffer {
    const bytes = Buffer.alloc(this.#length);
    bytes.set(head.subarray(0, this.#headLength));
    for (const { offset, content } of this.#pieces) bytes.set(content, offset);
    return bytes;
  }
}
