/**
 * The section `.bios` of a kernel image tells GRUB in which sectors of the file the kernel and the initrd
 * are. So a BIOS starts the same file as UEFI, and the boot partition needs no second copy. Pure.
 */
import { sectorSize } from '../../../../runtime/base/formats/gpt/layout.ts';
import { encodeGrubEnvironment } from '../../../../runtime/machine/updates/bios/grub-environment.ts';
import { addSections, type NewSection, readSections } from '../../../base/formats/pe/pe.ts';

/** GRUB cannot read a table of sections, so it tries these sectors. Machines keep this list for life. */
export const blockPlaces = [256, 512, 1024, 2048, 4096];
export const blockSectors = 16;

/** Like `addSections`, with `.bios` before the other sections. */
export function addSectionsForBios(
  stub: Uint8Array,
  sections: readonly NewSection[],
  { version, commandLine }: { readonly version: string; readonly commandLine: string },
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

/**
 * Converts a version for GRUB, which can compare texts only byte by byte. The keys have the order of
 * `compareVersions`. GRUB compares the keys of different builders, so they must never change.
 */
export function versionKey(version: string): string {
  let [rest, key] = [version, ''];
  const take = (pattern: RegExp): string => {
    const part = pattern.exec(rest)?.[0] ?? '';
    rest = rest.slice(part.length);
    return part;
  };
  for (;;) {
    key += take(/^~/) ? '0' : '1';
    if (rest === '') return key;
    key += take(/^-/) ? '0' : '1';
    key += take(/^\./) ? '0' : '1';
    const digits = take(/^\d+/);
    const number = digits.replace(/^0+/, '');
    key += digits ? `n${String(number.length).padStart(2, '0')}${number}` : `a${take(/^[^\d.~-]+/)}.`;
  }
}
