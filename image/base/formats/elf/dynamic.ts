/**
 * Reads the parts of a dynamically linked ELF file that the loader uses: the dynamic table, the relocations,
 * and the symbols that the relocations refer to.
 */
import { decodeRecord } from '../../../../runtime/base/formats/struct.ts';
import { type ElfFile, fileOffsetOf, readElf, segmentsOf, stringAt } from './file.ts';
import * as layout from './layout.ts';
import { type ElfSymbol, symbolReader } from './symbols.ts';

/** Values by tag. A tag can occur more than once. */
export type DynamicTable = ReadonlyMap<number, readonly number[]>;

export interface Relocation {
  /** The address at which the loader writes the value. */
  readonly address: number;
  readonly type: number;
  readonly symbolIndex: number;
  readonly addend: number;
}

/** Reads the dynamic table. Returns null for a static program. */
export function readDynamicTable(file: ElfFile): DynamicTable | null {
  const segment = segmentsOf(file, 'dynamic')[0];
  if (!segment) return null;
  const table = new Map<number, number[]>();
  const end = segment.fileOffset + segment.fileSize;
  for (let at = segment.fileOffset; at < end; at += layout.dynamicEntrySize) {
    const entry = decodeRecord(layout.dynamicEntry, file.bytes, at);
    const tag = Number(entry.tag);
    if (tag === layout.dynamicTag.end) break;
    table.set(tag, [...(table.get(tag) ?? []), Number(entry.value)]);
  }
  return table;
}

/** The first value of a tag. */
export function dynamicValue(table: DynamicTable, tag: keyof typeof layout.dynamicTag): number | undefined {
  return table.get(layout.dynamicTag[tag])?.[0];
}

/** Returns the data relocations and then the call relocations, each in the file's order. */
export function readRelocations(file: ElfFile, table: DynamicTable): readonly Relocation[] {
  const read = (address: number | undefined, sizeBytes: number | undefined): Relocation[] => {
    if (address === undefined || sizeBytes === undefined) return [];
    const start = fileOffsetOf(file, address);
    return Array.from({ length: Math.floor(sizeBytes / layout.relocationSize) }, (_, index) => {
      const record = decodeRecord(layout.relocation, file.bytes, start + index * layout.relocationSize);
      return {
        address: Number(record.address),
        type: record.type,
        symbolIndex: record.symbol,
        addend: Number(record.addend),
      };
    });
  };
  return [
    ...read(dynamicValue(table, 'relocations'), dynamicValue(table, 'relocationsSize')),
    ...read(dynamicValue(table, 'pltRelocations'), dynamicValue(table, 'pltRelocationsSize')),
  ];
}

/** Returns a function that reads a dynamic symbol by its index. Only the requested symbols are decoded. */
export function dynamicSymbols(file: ElfFile, table: DynamicTable): (index: number) => ElfSymbol {
  const symbols = dynamicValue(table, 'symbolTable');
  const strings = dynamicValue(table, 'stringTable');
  if (symbols === undefined || strings === undefined)
    throw new RangeError('an ELF file has no dynamic symbols');
  return symbolReader(file, fileOffsetOf(file, symbols), fileOffsetOf(file, strings));
}

export interface ElfNeeds {
  /** File names, such as `libc.so.6`. */
  readonly libraries: readonly string[];
  /** The path of the dynamic loader, or null for a library or a static program. */
  readonly interpreter: string | null;
}

/** Returns the libraries and the loader, or null when the file is not ELF. */
export function readElfNeeds(bytes: Uint8Array): ElfNeeds | null {
  const file = readElf(bytes);
  if (file === null) return null;
  const interpreter = segmentsOf(file, 'interpreter')[0];
  const table = readDynamicTable(file);
  const strings = table === null ? undefined : dynamicValue(table, 'stringTable');
  const names = table?.get(layout.dynamicTag.needed) ?? [];
  return {
    libraries:
      strings === undefined ? [] : names.map((name) => stringAt(bytes, fileOffsetOf(file, strings) + name)),
    interpreter: interpreter ? stringAt(bytes, interpreter.fileOffset) : null,
  };
}
