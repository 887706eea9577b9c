/** Reads the files of an image's boot partition with the builder's tools. */

import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { copiesName } from '../../../runtime/machine/updates/copies/copy-format.ts';
import { listsLoader } from '../../builder/boot/loader-digests.ts';
import { listTree } from '../../builder/root/select.ts';
import { type EnrolmentFiles, enrolmentNames } from '../../builder/signing/enrolment.ts';
import { runTool, type Tools } from '../../builder/tools/tools.ts';
import { readOptional } from './image-file.ts';

export interface BootPartition {
  /** Boot loaders and kernel images, except for a shim that the kernel image lists. */
  readonly programs: readonly { readonly path: string; readonly content: Buffer }[];
  /** The Secure Boot keys that a machine in setup mode can enrol. Null when the partition lacks them. */
  readonly enrolment: EnrolmentFiles | null;
  /** The certificate that people enrol from a menu. */
  readonly certificate: Buffer | null;
  /** The signed heads of the slot's copies. */
  readonly copies: Buffer | null;
}

/**
 * @param output a directory for the extracted files. They stay there.
 * @throws BuildError when the file system cannot be read.
 */
export async function readBootPartition(
  tools: Tools,
  rawFile: string,
  offsetBytes: number,
  output: string,
): Promise<BootPartition> {
  await mkdir(output, { recursive: true });
  await runTool(tools, 'mcopy', ['-s', '-n', '-i', `${rawFile}@@${offsetBytes}`, '::*', output]);
  const names = await listTree(output);
  const programs = await Promise.all(
    names
      .filter((name) => /\.efi$/i.test(name))
      .map(async (name) => ({ path: name, content: await readFile(path.join(output, name)) })),
  );
  return {
    programs: programs.filter(({ content }) => !listsLoader(firstKernelImage(programs), content)),
    certificate: await readOptional(path.join(output, 'trivet.cer')),
    copies: await readOptional(path.join(output, 'trivet/a', copiesName)),
    enrolment: await readEnrolment(output, names),
  };
}

/** Empty if it is missing. */
export function firstKernelImage(programs: BootPartition['programs']): Buffer {
  return programs.find((one) => one.path === 'EFI/Linux/trivet-a.efi')?.content ?? Buffer.alloc(0);
}

async function readEnrolment(directory: string, names: readonly string[]): Promise<EnrolmentFiles | null> {
  const files = enrolmentNames.map((name) => [name, `loader/keys/auto/${name}.auth`] as const);
  if (!files.every(([, file]) => names.includes(file))) return null;
  const contents = files.map(
    async ([name, file]) => [name, await readFile(path.join(directory, file))] as const,
  );
  return Object.fromEntries(await Promise.all(contents)) as unknown as EnrolmentFiles;
}
