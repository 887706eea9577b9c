/**
 * The section `.bios` of a kernel image tells GRUB in which sectors of the file the kernel and the initrd
 * are. So a BIOS starts the same file as UEFI, and the boot partition needs no second copy. Pure.
 */
import { sectorSize } from '../../../../runtime/base/formats/gpt/layout.ts';
import { encodeGrubEnvironment } from '../../../../runtime/machine/updates/bios/grub-environment.ts';
import { addSections, type NewSection, readSections } from '../../../base/formats/pe/pe.ts';
import { versionKey } from './version-key.ts';

/** GRUB cannot read a table of sections, so it tries these sectors. Machines keep this list for life. */
export const blockPlaces = [256, 512, 1024, 2048, 4096];
export const blockSectors = 16;

export interface BiosEntry {
  readonly version: string;
  readonly commandLine: string;
}

/** Like `addSections`, with `.bios` before the other sections. */
export function addSectionsForBios(
  stub: Uint8Array,
  sections: readonly NewSection[],
  { version, commandLine }: BiosEntry,
): Uint8Array {
  const stubSectors = Math.ceil(stub.length / sectorSize);
  const place = blockPlaces.find((sector) => sector >= stubSectors);
  if (place === undefined) throw new Error('it is too large for GRUB');
  const data = new Uint8Array((place + blockSectors - stubSectors) * sectorSize);
  const image = addSections(stub, [{ name: '.bios', data }, ...sections]);
  const sectorsOf = (name: string): string => {
    const { rawOffset, rawSize } = readSections(image).find((section) => section.name === name)!;
    return `(image)${rawOffset / sectorSize}+${rawSize / sectorSize}`;
  };
  const linux = `linux ${sectorsOf('.linux')} ${quoteWords(commandLine)} $options`;
  const start = `if ${linux}; then if initrd ${sectorsOf('.initrd')}; then boot; fi; fi`;
  const block = encodeGrubEnvironment({ order: versionKey(version), start }, blockSectors * sectorSize);
  image.set(block, place * sectorSize);
  return image;
}

/** Splits the line as the kernel does. GRUB itself puts double quotes around a word with spaces. */
function quoteWords(commandLine: string): string {
  const words = commandLine.match(/(?:[^ "]|"[^"]*"?)+/g) ?? [];
  return words.map((word) => `'${word.replaceAll('"', '').replaceAll("'", "'\\''")}'`).join(' ');
}
