/**
 * Tests `readNodeFacts` with the real program of Node.js, and with programs that it must refuse. To get such
 * programs, the tests change a few bytes of the real program in memory.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { architectureOf } from '../../../base/architecture.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { checkout } from '../../../base/checkout.ts';
import { fileOffsetOf, readElf, readSections, segmentsOf } from '../../../base/formats/elf/file.ts';
import * as layout from '../../../base/formats/elf/layout.ts';
import { provideNode } from '../node-package.ts';
import { nodeSymbolsScript, relocationsAssembly, threadLocalAssembly, wantedSymbols } from './generate.ts';
import { linkedAddress, type NodeFacts, readNodeFacts } from './node-facts.ts';

const architecture = architectureOf('x86_64');
const bytes = readFileSync(path.join(checkout, 'node_modules', architecture.nodePackage, 'bin/node'));
const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
const file = readElf(bytes)!;

function read(): NodeFacts {
  return readNodeFacts(bytes, architecture, 'Node 99');
}

/** Reads the facts after overwriting bytes in one place, then restores the bytes. */
function readWith(offset: number, changed: Uint8Array): NodeFacts {
  const before = Uint8Array.from(bytes.subarray(offset, offset + changed.length));
  bytes.set(changed, offset);
  try {
    return read();
  } finally {
    bytes.set(before, offset);
  }
}

function sectionOffset(name: string): number {
  return readSections(file).find((section) => section.name === name)!.fileOffset;
}

/**
 * The offset of a field in the header of a segment: the first segment with this type, or the last one if
 * `last` is true.
 */
function headerOffset(type: number, field: { readonly offset: number }, last = false): number {
  const types = file.segments.map((segment) => segment.type);
  const index = last ? types.lastIndexOf(type) : types.indexOf(type);
  return file.segmentTable.fileOffset + index * layout.programHeaderSize + field.offset;
}

function number64(value: number): Uint8Array {
  const bytes64 = Buffer.alloc(8);
  bytes64.writeBigUInt64LE(BigInt(value));
  return bytes64;
}

/** The offset of a name in the string table of the dynamic symbols. */
function nameOffset(name: string): number {
  return bytes.indexOf(`\0${name}\0`, sectionOffset('.dynstr')) + 1;
}

const message = (text: RegExp): { code: string; message: RegExp } => ({
  code: 'unexpected-node',
  message: new RegExp(`^Node 99 cannot be linked statically: ${text.source}`),
});

t.test(
  'readNodeFacts refuses damaged programs, other file types, and programs for other processors',
  async (t) => {
    t.throws(
      () => readWith(layout.fileHeader.type.offset, Buffer.from([2])),
      message(/its ELF type is 2, not 3 \(ET_DYN\).*relocate-node/),
    );
    t.throws(
      () => readWith(layout.fileHeader.machine.offset, Buffer.from([183])),
      message(/it is for machine 183, not 62/),
    );
    t.throws(() => readWith(0, Buffer.from('#!')), message(/it is not 64-bit ELF/));
    const truncated = bytes.subarray(0, 5_000_000);
    t.throws(() => readNodeFacts(truncated, architecture, 'Node 99'), message(/its ELF tables are damaged/));
  },
);

t.test('readNodeFacts refuses unknown relocations and imports', async (t) => {
  const type = sectionOffset('.rela.dyn') + layout.relocation.type.offset;
  t.throws(
    () => readWith(type, Buffer.from([5])),
    message(/it has a relocation of type 5 .*See "relocations" in/),
  );
  t.throws(
    () => readWith(nameOffset('getentropy'), Buffer.from('newentropy')),
    message(/it has unknown weak imports: newentropy/),
  );
  t.throws(
    () => readWith(nameOffset('_ZSt11__once_call'), Buffer.from('_ZSt11__once_more')),
    message(/it uses the thread-local objects _ZSt11__once_more, _ZSt15__once_callable/),
  );
});

t.test('readNodeFacts refuses a Node whose segments are missing or do not fit the linked part', async (t) => {
  const { alignment, memorySize, type } = layout.programHeader;
  const { threadLocal, load, readOnlyAfterStart } = layout.segmentType;
  t.throws(
    () => readWith(headerOffset(threadLocal, alignment), number64(64)),
    message(/its thread-local block needs an alignment of 64 bytes/),
  );
  t.throws(
    () => readWith(headerOffset(load, memorySize, true), number64(linkedAddress)),
    message(/it ends at 0x[0-9a-f]+, beyond the address 0x7800000 .*Raise linkedAddress/),
  );
  t.throws(
    () => readWith(headerOffset(readOnlyAfterStart, type), Buffer.from([0, 0, 0, 0])),
    message(/it has no segment "readOnlyAfterStart"/),
  );
});

t.test('readNodeFacts refuses a Node without the functions that an addon calls', async (t) => {
  const names = nameOffset('napi_throw') - sectionOffset('.dynstr');
  const start = sectionOffset('.dynsym');
  let symbol = start;
  while (view.getUint32(symbol, true) !== names) symbol += layout.symbolSize;
  t.throws(
    () => readWith(symbol + layout.symbol.section.offset, Buffer.from([0, 0])),
    message(/it exports no napi_throw/),
  );
});

t.test('readNodeFacts reads both architectures, and relocationsAssembly fills every slot once', async (t) => {
  const both = [architecture, architectureOf('arm64')];
  for (const one of both) {
    const node = await provideNode(checkout, openCache(), one);
    const facts = readNodeFacts(readFileSync(path.join(node.directory, 'bin/node')), one, 'Node');
    const assembly = relocationsAssembly(facts);
    t.ok(facts.slots.length > 500);
    const filled = [...assembly.matchAll(/^\.quad (\d+), \S+ \+ \d+$/gm)].map((match) => Number(match[1]));
    t.same(
      filled,
      facts.slots.map((slot) => slot.address),
    );
    t.equal(new Set(filled).size, filled.length);
    const { start, end } = facts.initArray;
    for (let place = start; place < end; place += 8) {
      const target = Number(
        Buffer.from(facts.file.bytes.buffer).readBigUInt64LE(fileOffsetOf(facts.file, place)),
      );
      t.ok(target >= facts.text.start && target < facts.text.end, 'a constructor has its fixed address');
    }
    t.match(nodeSymbolsScript(facts), /^node_main = 0x[0-9a-f]+;\n/);
    t.match(nodeSymbolsScript(facts), /^PROVIDE\(napi_throw = 0x[0-9a-f]+\);$/m);
    t.ok(wantedSymbols(facts).includes('getentropy'));
    const block = threadLocalAssembly(facts, one);
    t.match(block, one.elf.threadLocalBlock === 'first' ? /\.tdata/ : /\.tbss/);
    t.equal(segmentsOf(facts.file, 'threadLocal').length, 1);
  }
});
