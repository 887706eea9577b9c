/** Reads what `modinfo` prints about a kernel module. Pure. */
import { readElf, readSections } from '../../base/formats/elf/file.ts';

/** Returns the values of a field, such as `firmware` or `alias`, of a decompressed module. */
export function moduleFields(module: Buffer, name: string): readonly string[] {
  const section = readSections(readElf(module)!).find((one) => one.name === '.modinfo');
  if (section === undefined) return [];
  return module
    .toString('latin1', section.fileOffset, section.fileOffset + section.sizeBytes)
    .split('\0')
    .filter((field) => field.startsWith(`${name}=`))
    .map((field) => field.slice(name.length + 1));
}
