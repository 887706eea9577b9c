/**
 * Reads the sections of a kernel image (UKI). The section `.osrel` is the os-release file of the system that
 * the image starts. If the file is damaged, `readImageVersion` returns null.
 */

import { openScoped } from '../../base/files/scoped-file.ts';
import { closeSync, openSync, readSync } from '../../base/host/files.ts';
import { orNull } from '../../base/or-null.ts';

/**
 * The layout of a PE/COFF file: the offset of the pointer to the header, the size of the header, and the size
 * of an entry in the table of sections.
 */
export const headerPointerOffset = 0x3c;
export const coffBytes = 24;
export const sectionBytes = 40;
/** At most this many bytes of a section are read. */
const maxSectionBytes = 64 * 1024;

/** The unit that a disk writes completely or not at all. */
export const sectorBytes = 512;

/**
 * Whether firmware would recognize the file as a program. False while the file is still being written,
 * because its first sector is written last.
 */
export function isStartable(file: string): boolean {
  const start = Buffer.alloc(2);
  const descriptor = openSync(file, 'r');
  try {
    return readSync(descriptor, start, 0, 2, 0) === 2 && start.toString('latin1') === 'MZ';
  } catch {
    // A power cut during the write can leave a file whose content cannot be read, because FAT stores the
    // directory entry and the content separately.
    return false;
  } finally {
    closeSync(descriptor);
  }
}

/** `IMAGE_VERSION` of the kernel image, or null if it cannot be read. */
export function readImageVersion(file: string): string | null {
  return /^IMAGE_VERSION="?([^"\n]*)"?$/m.exec(readOsRelease(file) ?? '')?.[1] ?? null;
}

/** Null if it cannot be read. */
export function readOsRelease(file: string): string | null {
  return orNull(() => readSection(file, '.osrel'));
}

export function readSection(file: string, name: string): string | null {
  return readingFile(file, (read) => {
    const section = findSection(read, name);
    if (section === null) return null;
    return read(section.offset, Math.min(section.sizeBytes, maxSectionBytes))
      .toString('utf8')
      .replace(/\0.*$/s, '');
  });
}

export type ReadBytes = (offset: number, length: number) => Buffer;

export function readingFile<Result>(file: string, work: (read: ReadBytes) => Result): Result {
  using opened = openScoped(file, 'r');
  return work((offset, length) => {
    const bytes = Buffer.alloc(length);
    if (readSync(opened.descriptor, bytes, 0, length, offset) !== length)
      throw new RangeError('it ends too soon');
    return bytes;
  });
}

export function findSection(read: ReadBytes, name: string): { offset: number; sizeBytes: number } | null {
  const header = read(0, 64).readUInt32LE(headerPointerOffset);
  const coff = read(header, coffBytes);
  if (coff.toString('latin1', 0, 4) !== 'PE\0\0') return null;
  const [sections, optionalBytes] = [coff.readUInt16LE(6), coff.readUInt16LE(20)];
  const table = read(header + coffBytes + optionalBytes, sections * sectionBytes);
  for (let at = 0; at < table.length; at += sectionBytes) {
    if (table.toString('latin1', at, at + 8).replace(/\0.*$/s, '') !== name) continue;
    const sizeBytes = Math.min(table.readUInt32LE(at + 8), table.readUInt32LE(at + 16));
    return { offset: table.readUInt32LE(at + 20), sizeBytes };
  }
  return null;
}
