/**
 * The firmware of a Raspberry Pi 5 cannot start a kernel image (UKI). It loads three of the image's sections
 * from separate files in the slot's directory.
 */
import { findSection, type ReadBytes } from '../kernel-image.ts';
import { UpdateError } from '../update-error.ts';

export interface UnpackedFile {
  readonly name: string;
  /** Where the content is in the kernel image. */
  readonly offset: number;
  readonly sizeBytes: number;
}

const sections = { 'kernel.img': '.linux', 'initrd.img': '.initrd', 'cmdline.txt': '.cmdline' };

/** @throws `UpdateError` `damaged` if a section is missing. */
export function unpackedFiles(read: ReadBytes): readonly UnpackedFile[] {
  return Object.entries(sections).map(([name, sectionName]) => {
    const section = findSection(read, sectionName);
    if (section === null) throw new UpdateError('damaged', `The kernel image has no section ${sectionName}.`);
    // The command line ends with a zero byte, which does not belong in a text file.
    return { name, ...section, sizeBytes: section.sizeBytes - (sectionName === '.cmdline' ? 1 : 0) };
  });
}

/** The contents by file name, for a kernel image in memory. */
export function unpackKernel(image: Buffer): ReadonlyMap<string, Buffer> {
  const read: ReadBytes = (offset, length) => image.subarray(offset, offset + length);
  return new Map(unpackedFiles(read).map(({ name, offset, sizeBytes }) => [name, read(offset, sizeBytes)]));
}
