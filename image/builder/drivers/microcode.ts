/**
 * Makes the uncompressed archive at the front of the initrd, from which Linux updates the processor's
 * microcode with any boot loader (the kernel's Documentation/arch/x86/microcode.rst).
 */
import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import { type CpioEntry, encodeCpio } from '../../base/formats/cpio/cpio.ts';

/** Only Xeons since Sapphire Rapids have larger updates. Together, these are more than half of all. */
const maxUsualUpdateBytes = 500 * 1024;
/** Intel's manual, volume 3A, "Microcode Update": a total size of 0 means 2048 bytes. */
const intelHeader = { sizeBytes: 48, totalSizeOffset: 32, defaultTotalBytes: 2048 };

/** Returns no bytes if the packages have no microcode. */
export async function microcodeArchive(
  packageTree: string,
  options: { readonly withXeons: boolean; readonly sourceDateEpoch: number },
): Promise<Uint8Array> {
  const intel = (await readFolder(packageTree, 'intel-ucode', /^[\da-f-]{8}(\.initramfs)?$/))
    .flatMap(splitUpdates)
    .filter(({ length }) => options.withXeons || length <= maxUsualUpdateBytes);
  // Debian repeats an update in the file of each processor that it is for.
  const distinct = new Map(intel.map((one) => [hash('sha256', one), one]));
  const vendors = {
    AuthenticAMD: Buffer.concat(await readFolder(packageTree, 'amd-ucode', /\.bin$/)),
    GenuineIntel: Buffer.concat([...distinct.values()]),
  };
  const files = Object.entries(vendors).flatMap(([vendor, data]): CpioEntry[] =>
    data.length === 0
      ? []
      : [{ kind: 'file', name: `kernel/x86/microcode/${vendor}.bin`, executable: false, data }],
  );
  if (files.length === 0) return new Uint8Array();
  const directories = ['kernel', 'kernel/x86', 'kernel/x86/microcode'];
  const encode = (more: readonly string[]): Buffer => {
    const entries = [...directories, ...more].map((name) => ({ kind: 'directory', name }) as const);
    return Buffer.from(encodeCpio([...entries, ...files], options.sourceDateEpoch));
  };
  // Linux gives Intel's processors the update where it lies, and they ask for a multiple of 16 bytes. An
  // empty directory with a name of the right length moves it there.
  for (let filler = '.pad'; ; filler += '0000') {
    const archive = encode([`kernel/x86/microcode/${filler}`]);
    if (archive.indexOf(vendors.GenuineIntel) % 16 === 0) return archive;
  }
}

async function readFolder(tree: string, folder: string, names: RegExp): Promise<Buffer[]> {
  const directory = path.join(tree, 'usr/lib/firmware', folder);
  const files = existsSync(directory) ? (await readdir(directory)).filter((name) => names.test(name)) : [];
  return Promise.all(files.sort().map((name) => readFile(path.join(directory, name))));
}

function splitUpdates(file: Buffer): Buffer[] {
  if (file.length === 0) return [];
  const { sizeBytes, totalSizeOffset, defaultTotalBytes } = intelHeader;
  const total = file.length < sizeBytes ? 0 : file.readUInt32LE(totalSizeOffset) || defaultTotalBytes;
  if (total < sizeBytes || total > file.length)
    throw new BuildError(
      'damaged-input',
      'The package intel-microcode has a file in an unknown format: update Trivet, or add to the recipe: kernel: { firmware: false }',
    );
  return [file.subarray(0, total), ...splitUpdates(file.subarray(total))];
}
