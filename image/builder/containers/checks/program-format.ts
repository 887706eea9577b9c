/**
 * Tells from the first bytes of a file how Linux would run it. Unlike `formats/elf/`, reads any ELF class.
 */
import { architectureNames, architectureOf } from '../../../base/architecture.ts';
import type { FileNode } from '../../../base/file-tree/file-tree.ts';
import { readPart } from '../read-tree.ts';

export type ProgramFormat =
  /** `platform` is the name of an architecture as in recipes, or of another processor or system. */
  | { readonly kind: 'binary'; readonly platform: string; readonly loader: string | null }
  /** `line` is the text between `#!` and the line feed. */
  | { readonly kind: 'script'; readonly line: string }
  | { readonly kind: 'data' };

/** The kernel reads this much of a file to choose its interpreter. */
const headBytes = 256;
const maxPathBytes = 4096;
const programHeaderBytes = 56;
const interpreterSegment = 3;
/** `e_type` of programs and of shared libraries. */
const loadableTypes = [2, 3];

const machines = new Map<number, string>([
  [3, '32-bit x86'],
  [40, '32-bit ARM'],
  [243, 'RISC-V'],
  ...architectureNames.map((name) => [architectureOf(name).elf.machine, name] as const),
]);

export async function readFormat(file: FileNode): Promise<ProgramFormat> {
  const head = await readPart(file, 0, headBytes);
  const start = head.toString('latin1');
  if (start.startsWith('#!')) return { kind: 'script', line: head.toString().slice(2).split('\n')[0]! };
  if (head.length < 64) return { kind: 'data' };
  if (start.startsWith('\xcf\xfa\xed\xfe') || start.startsWith('\xca\xfe\xba\xbe\0\0\0\x02'))
    return { kind: 'binary', platform: 'macOS', loader: null };
  if (start.startsWith('MZ') && start.includes('\0'))
    return { kind: 'binary', platform: 'Windows', loader: null };
  if (!start.startsWith('\x7fELF')) return { kind: 'data' };
  const [is64Bit, isLittleEndian] = [head[4] === 2, head[5] === 1];
  const half = (at: number): number => (isLittleEndian ? head.readUInt16LE(at) : head.readUInt16BE(at));
  if (!loadableTypes.includes(half(16))) return { kind: 'data' };
  const platform = machines.get(half(18)) ?? 'another CPU';
  return {
    kind: 'binary',
    platform,
    loader: is64Bit && isLittleEndian ? await readLoader(file, head) : null,
  };
}

async function readLoader(file: FileNode, head: Buffer): Promise<string | null> {
  const table = await readPart(
    file,
    Number(head.readBigUInt64LE(32)),
    head.readUInt16LE(56) * programHeaderBytes,
  );
  for (let at = 0; at + programHeaderBytes <= table.length; at += programHeaderBytes) {
    if (table.readUInt32LE(at) !== interpreterSegment) continue;
    const name = await readPart(file, Number(table.readBigUInt64LE(at + 8)), maxPathBytes);
    return name.toString().split('\0')[0] || null;
  }
  return null;
}
