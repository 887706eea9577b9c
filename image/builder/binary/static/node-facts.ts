/**
 * Reads and checks everything that the static link needs to know about Node's program. If a newer Node
 * differs, the build fails here, with a message that names the difference and the file to look at.
 */
import type { Architecture } from '../../../base/architecture.ts';
import { BuildError } from '../../../base/build-error.ts';
import { type DynamicTable, dynamicValue, readDynamicTable } from '../../../base/formats/elf/dynamic.ts';
import { type ElfFile, endOf, readElf, type Segment, segmentsOf } from '../../../base/formats/elf/file.ts';
import * as layout from '../../../base/formats/elf/layout.ts';
import { type ElfSymbol, findSymbols } from '../../../base/formats/elf/symbols.ts';
import { knownThreadObjects, knownWeakImports } from './known-imports.ts';
import { nodeAddress, type OpenRelocation, relocateNode } from './relocate-node.ts';

/** The address at which the linked part begins; see README.md. */
export const linkedAddress = 0x7800000;

export interface NodeFacts {
  /** The program at its fixed address. */
  readonly file: ElfFile;
  /** Node's slots: the places in its memory that a dynamic loader would fill with an imported symbol. */
  readonly slots: readonly Slot[];
  /** Slots that hold the distance of a thread-local object from the thread pointer, by the object's name. */
  readonly threadSlots: ReadonlyMap<string, number>;
  /**
   * All weak imports of Node. `knownWeakImports` says which of them the linker must include, and which stay
   * undefined.
   */
  readonly weakImports: readonly string[];
  readonly threadLocal: Segment;
  /** Addresses of `main` and the functions of the Node-API, by name. */
  readonly functions: ReadonlyMap<string, number>;
  readonly text: Range;
  readonly readOnlyAfterStart: Range;
  readonly initArray: Range;
  readonly finiArray: Range;
  readonly exceptionFrames: number;
}

export interface Slot {
  readonly address: number;
  readonly symbol: string;
  readonly addend: number;
}

export interface Range {
  readonly start: number;
  readonly end: number;
}

/**
 * @param node names this Node in messages.
 * @throws BuildError `unexpected-node` for anything that the link does not support.
 */
export function readNodeFacts(bytes: Uint8Array, architecture: Architecture, node: string): NodeFacts {
  const refuse: Refuse = (what, where) => {
    throw new BuildError('unexpected-node', `${node} cannot be linked statically: ${what}. ${where}`);
  };
  try {
    return checkedFacts(bytes, architecture, refuse);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return refuse(`its ELF tables are damaged (${error.message})`, 'Install the npm packages again.');
  }
}

/** @param where the advice at the end of the message, usually the source file that must be adapted. */
type Refuse = (what: string, where: string) => never;

function checkedFacts(bytes: Uint8Array, architecture: Architecture, refuse: Refuse): NodeFacts {
  const file = readElf(bytes) ?? refuse('it is not 64-bit ELF', 'Install the npm packages again.');
  if (file.machine !== architecture.elf.machine) {
    refuse(
      `it is for machine ${file.machine}, not ${architecture.elf.machine}`,
      'See image/base/architecture.ts.',
    );
  }
  if (file.type !== layout.fileType.shared) {
    refuse(
      `its ELF type is ${file.type}, not ${layout.fileType.shared} (ET_DYN)`,
      'See image/builder/binary/static/relocate-node.ts.',
    );
  }
  const table = readDynamicTable(file) ?? refuse('it has no dynamic table', 'It may be static already.');
  const one = (type: keyof typeof layout.segmentType, of: ElfFile): Segment =>
    segmentsOf(of, type)[0] ??
    refuse(`it has no segment "${type}"`, 'See image/builder/binary/static/node-facts.ts.');
  const threadLocal = checkedThreadLocal(one('threadLocal', file), refuse);
  const { file: fixed, open } = relocateNode(file, table, architecture, threadLocal);
  const code = segmentsOf(fixed, 'load').filter(({ flags }) => flags & layout.segmentFlag.execute);
  const facts: NodeFacts = {
    file: fixed,
    ...readImports(open, architecture, refuse),
    threadLocal: one('threadLocal', fixed),
    functions: readFunctions(file, refuse),
    text: { start: Math.min(...code.map(({ address }) => address)), end: Math.max(...code.map(endOf)) },
    readOnlyAfterStart: rangeOf(one('readOnlyAfterStart', fixed)),
    initArray: arrayOf(table, 'initArray', 'initArraySize', refuse),
    finiArray: arrayOf(table, 'finiArray', 'finiArraySize', refuse),
    exceptionFrames: one('exceptionFrames', fixed).address,
  };
  checkPlacement(facts, refuse);
  return facts;
}

type Imports = Pick<NodeFacts, 'slots' | 'threadSlots' | 'weakImports'>;

function readImports(open: readonly OpenRelocation[], architecture: Architecture, refuse: Refuse): Imports {
  const { relocations } = architecture.elf;
  const slots: Slot[] = [];
  const threadSlots = new Map<string, number>();
  const weakImports = new Set<string>();
  for (const { address, type, symbol, addend } of open) {
    const { name } = symbol;
    if (type === relocations.threadOffset) threadSlots.set(name, address);
    else if (![relocations.absolute, relocations.globalData, relocations.jumpSlot].includes(type)) {
      refuse(
        `it has a relocation of type ${type} (for ${name || 'no symbol'}), which is not supported`,
        'See "relocations" in image/base/architecture.ts and image/builder/binary/static/relocate-node.ts.',
      );
    } else {
      slots.push({ address, symbol: name, addend });
      if (symbol.isWeak) weakImports.add(name);
    }
  }
  const known = 'See image/builder/binary/static/known-imports.ts.';
  const unknownWeak = [...weakImports].filter((name) => !knownWeakImports.has(name));
  const threadObjects = [...threadSlots.keys()].sort();
  if (unknownWeak.length > 0) refuse(`it has unknown weak imports: ${unknownWeak.join(', ')}`, known);
  if (threadObjects.join() !== [...knownThreadObjects].sort().join())
    refuse(
      `it uses the thread-local objects ${threadObjects.join(', ') || '(none)'} of its libraries instead of ${knownThreadObjects.join(', ')}`,
      known,
    );
  return { slots, threadSlots, weakImports: [...weakImports].sort() };
}

/**
 * Checks the alignment of Node's own thread-local block. The linked part reserves space for the block at the
 * position that Node's code expects.
 */
function checkedThreadLocal(segment: Segment, refuse: Refuse): Segment {
  // Variant I of the ABI leaves 16 bytes between the thread pointer and the first block.
  if (segment.alignment > 16) {
    refuse(
      `its thread-local block needs an alignment of ${segment.alignment} bytes`,
      'See threadLocalAssembly in image/builder/binary/static/generate.ts: 16 bytes is the limit.',
    );
  }
  return segment;
}

function readFunctions(file: ElfFile, refuse: Refuse): ReadonlyMap<string, number> {
  const wanted = (name: string): boolean => name === 'main' || /^(napi|node_api)_/.test(name);
  const defined = findSymbols(file, 'dynamic', wanted).filter((symbol: ElfSymbol) => symbol.isDefined);
  const functions = new Map(defined.map(({ name, value }) => [name, nodeAddress + value]));
  for (const name of ['main', 'napi_create_function', 'napi_throw']) {
    if (!functions.has(name))
      refuse(`it exports no ${name}`, 'See image/builder/binary/static/node-facts.ts.');
  }
  return functions;
}

function checkPlacement(facts: NodeFacts, refuse: Refuse): void {
  const end = Math.max(...segmentsOf(facts.file, 'load').map(endOf));
  if (end > linkedAddress) {
    refuse(
      `it ends at 0x${end.toString(16)}, beyond the address 0x${linkedAddress.toString(16)} of the linked part`,
      'Raise linkedAddress in image/builder/binary/static/node-facts.ts.',
    );
  }
}

function arrayOf(
  table: DynamicTable,
  start: 'initArray' | 'finiArray',
  size: 'initArraySize' | 'finiArraySize',
  refuse: Refuse,
): Range {
  const address = dynamicValue(table, start);
  const sizeBytes = dynamicValue(table, size);
  if (address === undefined || sizeBytes === undefined) {
    return refuse(`its dynamic table has no ${start}`, 'See image/builder/binary/static/glue/start.c.');
  }
  return { start: nodeAddress + address, end: nodeAddress + address + sizeBytes };
}

function rangeOf(segment: Segment): Range {
  return { start: segment.address, end: endOf(segment) };
}
