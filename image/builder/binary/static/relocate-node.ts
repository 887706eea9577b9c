/**
 * Gives Node's position-independent program a fixed address. Pointers into Node itself are written into the
 * file, so their pages stay shared, and cost nothing at the start.
 */
import { alignUp } from '../../../../runtime/base/formats/struct.ts';
import type { Architecture } from '../../../base/architecture.ts';
import { type DynamicTable, dynamicSymbols, readRelocations } from '../../../base/formats/elf/dynamic.ts';
import { type ElfFile, fileOffsetOf, type Segment } from '../../../base/formats/elf/file.ts';
import type { ElfSymbol } from '../../../base/formats/elf/symbols.ts';

/** The address at which Node begins. */
export const nodeAddress = 0x400000;

/** A relocation that the file alone cannot resolve. */
export interface OpenRelocation {
  readonly address: number;
  readonly type: number;
  readonly symbol: ElfSymbol;
  readonly addend: number;
}

/** Returns a copy of the program at `nodeAddress`. Its tables keep the old addresses. */
export function relocateNode(
  original: ElfFile,
  table: DynamicTable,
  { elf }: Architecture,
  threadLocal: Segment,
): { readonly file: ElfFile; readonly open: readonly OpenRelocation[] } {
  const { relative, absolute, globalData, jumpSlot, threadOffset } = elf.relocations;
  const bytes = Buffer.from(original.bytes);
  const symbolAt = dynamicSymbols(original, table);
  const threadBlock =
    elf.threadLocalBlock === 'first' ? 16 : -alignUp(threadLocal.memorySize, threadLocal.alignment);
  const bases = new Map([absolute, globalData, jumpSlot].map((type) => [type, nodeAddress]));
  bases.set(threadOffset, threadBlock);
  const open: OpenRelocation[] = [];
  for (const { address, type, symbolIndex, addend } of readRelocations(original, table)) {
    const write = (value: number) => bytes.writeBigInt64LE(BigInt(value), fileOffsetOf(original, address));
    if (type === relative) {
      write(nodeAddress + addend);
      continue;
    }
    const [symbol, base] = [symbolAt(symbolIndex), bases.get(type)];
    if (symbol.isDefined && base !== undefined) write(base + symbol.value + addend);
    else open.push({ address: nodeAddress + address, type, symbol, addend });
  }
  const segments = original.segments.map((one) => ({ ...one, address: nodeAddress + one.address }));
  return { file: { ...original, bytes, segments }, open };
}
