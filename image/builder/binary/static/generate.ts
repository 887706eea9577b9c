/**
 * Generates the inputs of the link: Node's slots (see `NodeFacts`) and thread-local block as assembly, and
 * Node's addresses as a linker script. glue/glue.h declares the symbols that are defined here.
 */
import type { Architecture } from '../../../base/architecture.ts';
import { knownWeakImports } from './known-imports.ts';
import type { NodeFacts } from './node-facts.ts';

/**
 * The largest alignment of thread-local data in the libraries. On x86_64, Node's block comes after the
 * libraries' blocks, and is padded to this alignment.
 */
const threadLocalAlignment = 64;
export const threadBlockSymbol = 'node_thread_block';

const noExecutableStack = '.section .note.GNU-stack,"",%progbits';

/** relocations.S: the value for each slot. */
export function relocationsAssembly(facts: NodeFacts): string {
  return lines([
    noExecutableStack,
    ...facts.weakImports.map((name) => `.weak ${name}`),
    '.section .rodata.glue,"a"',
    '.balign 8',
    '.globl glue_slots, glue_slots_end',
    'glue_slots:',
    ...facts.slots.map(({ address, symbol, addend }) => `.quad ${address}, ${symbol} + ${addend}`),
    'glue_slots_end:',
  ]);
}

/**
 * thread-local.S: space for Node's own thread-local block, at the position that Node's code expects. If the
 * block comes before the libraries' blocks, it is initialized here. If it comes last, `placeThreadLocal`
 * initializes it, because the linker cannot store content after the libraries' uninitialized data.
 */
export function threadLocalAssembly(facts: NodeFacts, architecture: Architecture): string {
  const { fileOffset, fileSize, memorySize } = facts.threadLocal;
  const initial = facts.file.bytes.subarray(fileOffset, fileOffset + fileSize);
  const isFirst = architecture.elf.threadLocalBlock === 'first';
  const sizeBytes = isFirst ? memorySize : threadBlockBytes(facts);
  return lines([
    noExecutableStack,
    isFirst ? '.section .tdata,"awT",%progbits' : '.section .tbss,"awT",%nobits',
    `.balign ${isFirst ? 16 : threadLocalAlignment}`,
    `.globl ${threadBlockSymbol}`,
    `.type ${threadBlockSymbol}, %object`,
    `.size ${threadBlockSymbol}, ${sizeBytes}`,
    `${threadBlockSymbol}:`,
    ...(isFirst ? [...initial].map((byte) => `.byte ${byte}`) : []),
    `.zero ${isFirst ? memorySize - fileSize : sizeBytes}`,
  ]);
}

/** The size of Node's block if it comes last, rounded up so that it ends at the end of the segment. */
export function threadBlockBytes(facts: NodeFacts): number {
  return Math.ceil(facts.threadLocal.memorySize / threadLocalAlignment) * threadLocalAlignment;
}

/** node-symbols.ld: addresses in Node's program, by the names that the glue and the addon use. */
export function nodeSymbolsScript(facts: NodeFacts): string {
  const symbols: [string, number | undefined][] = [
    ['node_main', facts.functions.get('main')],
    ['node_init_array', facts.initArray.start],
    ['node_init_array_end', facts.initArray.end],
    ['node_fini_array', facts.finiArray.start],
    ['node_fini_array_end', facts.finiArray.end],
    ['node_text_start', facts.text.start],
    ['node_text_end', facts.text.end],
    ['node_exception_frames', facts.exceptionFrames],
    ['node_read_only_start', facts.readOnlyAfterStart.start],
    ['node_read_only_end', facts.readOnlyAfterStart.end],
    ['node_once_callable_offset', facts.threadSlots.get('_ZSt15__once_callable')],
    ['node_once_call_offset', facts.threadSlots.get('_ZSt11__once_call')],
  ];
  const functions = [...facts.functions].filter(([name]) => name !== 'main').sort();
  return lines([
    ...symbols.map(([name, address]) => `${name} = ${hex(address)};`),
    ...functions.map(([name, address]) => `PROVIDE(${name} = ${hex(address)});`),
  ]);
}

/** Symbols that the linker must include although all references to them are weak. */
export function wantedSymbols(facts: NodeFacts): readonly string[] {
  return facts.weakImports.filter((name) => knownWeakImports.get(name) === 'link');
}

function hex(address: number | undefined): string {
  // readNodeFacts has checked that all these addresses exist.
  if (address === undefined)
    throw new Error('Node has no address for a symbol: readNodeFacts should have refused this Node');
  return `0x${address.toString(16)}`;
}

function lines(parts: readonly string[]): string {
  return `${parts.join('\n')}\n`;
}
