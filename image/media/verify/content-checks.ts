/**
 * Checks the content of the partitions: the boot partition, its signed programs, and the root with its hash
 * tree.
 */
import type { X509Certificate } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { PartitionTable } from '../../../runtime/base/formats/gpt/gpt.ts';
import { primarySectors } from '../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { orNull } from '../../../runtime/base/or-null.ts';
import { decodeSelection } from '../../../runtime/machine/updates/pi-firmware/slot-selection.ts';
import { unpackKernel } from '../../../runtime/machine/updates/pi-firmware/unpack-kernel.ts';
import { BuildError } from '../../base/build-error.ts';
import { listsLoader } from '../../builder/boot/loader-digests.ts';
import { isForPiFirmware } from '../../builder/boot/volume-label.ts';
import { alignmentSectors } from '../../builder/disk/partitions.ts';
import { copyRange } from '../../builder/disk/write-disk.ts';
import { readProgramSignature } from '../../builder/signing/authenticode.ts';
import { damagedEnrolmentFiles, enrolmentNames, readEnrolmentFile } from '../../builder/signing/enrolment.ts';
import { readCertificate } from '../../builder/signing/key-files.ts';
import { runTool, type Tools } from '../../builder/tools/tools.ts';
import { type BootPartition, firstKernelImage, readBootPartition } from '../inspect/boot-partition.ts';
import { type ImageFile, readOptional, readSectors } from '../inspect/image-file.ts';
import { readKernelImage } from '../inspect/inspect.ts';
import { checkDescription } from './description-check.ts';
import { expectedCertificate, type KeySource } from './expected-keys.ts';
import { type CheckResult, failed, fetchAgain, passed, runCheck } from './result.ts';

export interface ContentOptions {
  readonly image: ImageFile;
  readonly table: PartitionTable;
  readonly tools: Tools;
  readonly keys: KeySource;
  readonly workDirectory: string;
}

export type CheckedContent = Awaited<ReturnType<typeof checkContent>>;

/** In the result, `boot` is null when the boot partition cannot be read. */
export async function checkContent(options: ContentOptions) {
  const results: CheckResult[] = [];
  const { boot, result } = await checkBootPartition(options);
  results.push(result);
  let rootHash: string | null = null;
  if (boot !== null) {
    results.push(await checkEnrolment(boot, options.keys));
    results.push(...(await checkPrograms(options, boot)));
    if (isForPiFirmware(path.join(options.workDirectory, 'esp.part'), 0))
      results.push(await checkFirmwareFiles(path.join(options.workDirectory, 'files')));
    const { bootCode } = options.table;
    if (bootCode) results.push(await checkBiosLoader(options.image, bootCode, boot));
    rootHash = rootHashOf(boot);
  }
  results.push(await checkHashTree(options, rootHash), await checkRoot(options));
  const rootFile = path.join(options.workDirectory, 'root-a.part');
  results.push(await checkDescription(options.tools, options.image, rootFile, options.keys));
  return { results, boot, rootFile };
}

async function checkBootPartition(
  options: ContentOptions,
): Promise<{ readonly boot: BootPartition | null; readonly result: CheckResult }> {
  const name = 'boot partition';
  let boot: BootPartition | null = null;
  const result = await runCheck(name, async () => {
    const esp = await extract(options, 'esp');
    await runTool(options.tools, 'fsck.fat', ['-n', esp]);
    boot = await readBootPartition(options.tools, esp, 0, path.join(options.workDirectory, 'files'));
    return passed(name, 'fsck.fat finds no fault');
  });
  return { boot, result };
}

async function checkEnrolment(
  { enrolment, certificate }: BootPartition,
  { keysDirectory }: KeySource,
): Promise<CheckResult> {
  const name = 'enrolment keys';
  if (enrolment === null)
    return failed(name, 'loader/keys/auto lacks PK.auth, KEK.auth or db.auth', fetchAgain);
  const damaged = damagedEnrolmentFiles(enrolment);
  if (damaged.length > 0) {
    const files = damaged.map((file) => `${file}.auth`).join(', ');
    return failed(name, `damaged or signed with the wrong key: ${files}`, fetchAgain);
  }
  if (certificate && !certificate.equals(readEnrolmentFile(enrolment.db).raw))
    return failed(name, 'trivet.cer is not the certificate in db.auth', fetchAgain);
  if (keysDirectory === null)
    return passed(name, 'PK.auth and KEK.auth are signed with PK, and db.auth with KEK');
  for (const one of enrolmentNames) {
    const file = path.join(keysDirectory, `${one}.crt`);
    if ((await readCertificate(file)).raw.equals(readEnrolmentFile(enrolment[one]).raw)) continue;
    return failed(
      name,
      `${one}.auth contains a different certificate from ${file}`,
      'do not use this image: somebody else made it',
    );
  }
  return passed(name, `they contain the certificates in ${keysDirectory}`);
}

async function checkPrograms(options: ContentOptions, boot: BootPartition): Promise<readonly CheckResult[]> {
  // A damaged certificate in the image fails the check. One that the user has named stops the command.
  const expected = await expectedCertificate(boot, options.keys).catch((error: unknown) =>
    error instanceof BuildError ? Promise.reject(error) : null,
  );
  if (expected === null) {
    return [
      failed(
        'boot programs',
        'the image contains no readable certificate for Secure Boot',
        'name the keys: --keys DIRECTORY',
      ),
    ];
  }
  const certificateFile = path.join(options.workDirectory, 'db.crt');
  await writeFile(certificateFile, expected.key.toString());
  const results: CheckResult[] = [];
  for (const { path: file, content } of boot.programs) {
    results.push(
      await runCheck(file, async () => {
        const problem = programProblem(content, expected.key);
        if (problem !== null)
          return failed(file, problem, 'do not use this image: firmware with Secure Boot refuses it');
        const programFile = path.join(options.workDirectory, 'program.efi');
        await writeFile(programFile, content);
        await runTool(options.tools, 'sbverify', ['--cert', certificateFile, programFile]);
        return passed(file, `signed by ${expected.trust}`);
      }),
    );
  }
  if (results.length === 0) return [failed('boot programs', 'there are none', fetchAgain)];
  return results;
}

function programProblem(content: Uint8Array, expected: X509Certificate): string | null {
  const signature = readProgramSignature(content);
  if (signature === null) return 'it is not signed';
  if (!signature.certificate.raw.equals(expected.raw)) {
    const named = ({ subject, fingerprint256 }: X509Certificate): string =>
      `"${subject}" ${fingerprint256.slice(0, 23)}…`;
    return `it is signed by ${named(signature.certificate)}, not by ${named(expected)}`;
  }
  return signature.isValid ? null : 'it was changed after it was signed';
}

function rootHashOf(boot: BootPartition): string | null {
  const program = boot.programs.find(({ path: file }) => file.endsWith('/trivet-a.efi'));
  return program === undefined ? null : orNull(() => readKernelImage(program.path, program.content).rootHash);
}

async function checkHashTree(options: ContentOptions, rootHash: string | null): Promise<CheckResult> {
  const name = 'root hash';
  if (rootHash === null) {
    return failed(name, 'there is no readable kernel image trivet-a.efi with the root hash', fetchAgain);
  }
  return runCheck(name, async () => {
    const [data, hashes] = [await extract(options, 'root-a'), await extract(options, 'verity-a')];
    await runTool(options.tools, 'veritysetup', ['verify', data, hashes, rootHash]);
    return passed(
      name,
      `the root file system has the hash ${rootHash.slice(0, 16)}…, which the kernel image requires`,
    );
  });
}

async function checkRoot(options: ContentOptions): Promise<CheckResult> {
  const name = 'root file system';
  return runCheck(name, async () => {
    await runTool(options.tools, 'fsck.erofs', ['--extract', await extract(options, 'root-a')]);
    return passed(name, 'fsck.erofs reads all of it');
  });
}

/** Copies the partition to a sparse file. */
async function extract(options: ContentOptions, name: string): Promise<string> {
  const partition = options.table.partitions.find((candidate) => candidate.name === name);
  if (partition === undefined) throw new Error(`there is no partition ${name}`);
  const output = path.join(options.workDirectory, `${name}.part`);
  const [from, size] = [partition.firstLba * sectorSize, partition.sectors * sectorSize];
  await copyRange(options.image.rawFile, from, size, output);
  return output;
}

/**
 * A Raspberry Pi 5 starts unsigned copies of the kernel image's sections, so these must match the image.
 * @param directory has the files of the boot partition.
 */
export function checkFirmwareFiles(directory: string): Promise<CheckResult> {
  const name = 'unpacked kernel';
  const read = async (file: string) => (await readOptional(path.join(directory, file))) ?? Buffer.alloc(0);
  return runCheck(name, async () => {
    if (decodeSelection(await read('config.txt'))?.good !== 'a')
      return failed(name, 'config.txt does not begin with the selection of slot a', fetchAgain);
    for (const [file, content] of unpackKernel(await read('EFI/Linux/trivet-a.efi')))
      if (!content.equals(await read(`trivet/a/${file}`)))
        return failed(name, `trivet/a/${file} differs from the signed kernel image`, fetchAgain);
    return passed(name, 'kernel, initrd and command line equal those in the signed kernel image');
  });
}

/** Checks the code that a BIOS would run. */
async function checkBiosLoader(
  image: ImageFile,
  bootCode: Uint8Array,
  { programs }: BootPartition,
): Promise<CheckResult> {
  const name = 'BIOS loader';
  const core = await readSectors(image, primarySectors, alignmentSectors - primarySectors);
  return [bootCode, core].every((part) => listsLoader(firstKernelImage(programs), part))
    ? passed(name, 'it has the digests that the signed kernel image lists')
    : failed(name, 'it is not the one that the signed kernel image lists', fetchAgain);
}
