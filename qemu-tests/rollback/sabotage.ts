/** Changes a device's disk: breaks the version in slot B, or fills the boot partition. */
import { closeSync, openSync, readFileSync, readSync, writeFileSync, writeSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { architectureOf } from '../../image/base/architecture.ts';
import { openCache } from '../../image/base/cache/cache.ts';
import { encodeCpio } from '../../image/base/formats/cpio/cpio.ts';
import { buildUki } from '../../image/builder/boot/uki.ts';
import { readLock } from '../../image/builder/packages/lock.ts';
import { unpackPackages } from '../../image/builder/packages/unpack.ts';
import { planImage } from '../../image/builder/plan/plan.ts';
import { readRecipe } from '../../image/builder/recipe/parse.ts';
import { developmentKeys } from '../../image/builder/signing/development-keys.ts';
import { signerOf } from '../../image/builder/signing/signer.ts';
import { toolsFor } from '../../image/builder/tools/provide-tools.ts';
import { runTool, type Tools } from '../../image/builder/tools/tools.ts';
import { decodeTable, type Partition, primarySectors } from '../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../runtime/base/formats/gpt/layout.ts';
import { readBuildReport } from '../trivet-command.ts';
import type { InitChange } from './failures.ts';
import type { Subject } from './subject.ts';

const initScript = path.resolve(import.meta.dirname, '../../image/builder/root/initrd/init');
/**
 * Shortens the watchdog's timeout in a version that hangs, only to make the test faster. Other versions keep
 * theirs: on a slow host, the short one would end their tries before the health check does.
 */
const watchdogSeconds = { replace: /\b90\b/g, by: '30' };

/** Replaces slot B's kernel image by one whose initrd is changed as `change` says. */
export async function breakInit(subject: Subject, disk: string, change: InitChange): Promise<void> {
  const script = readFileSync(initScript, 'utf8');
  const changed = script.replace(change.replace, () => change.by);
  const broken = change.hangs ? changed.replace(watchdogSeconds.replace, watchdogSeconds.by) : changed;
  if (!script.includes(change.replace) || broken === script) {
    throw new Error(
      `image/builder/root/initrd/init has changed: it does not contain ${JSON.stringify(change.replace)}`,
    );
  }
  const file = path.join(path.dirname(disk), `${path.basename(disk)}.efi`);
  writeFileSync(file, await kernelImageWith(subject, broken));
  await putKernelImage(subject, disk, file);
}

/**
 * Flips a bit in every block of slot B's root except the first, so that the system soon reads a damaged
 * block.
 */
export function corruptRoot(subject: Subject, disk: string): void {
  const { firstLba } = partitionOf(disk, 'root-b');
  const { root } = readBuildReport(subject.second.directory).sizesBytes;
  const start = firstLba * sectorSize;
  const descriptor = openSync(disk, 'r+');
  try {
    const byte = Buffer.alloc(1);
    // Skip the super block, because the initrd needs it to find the slot.
    for (let offset = 4096; offset < root; offset += 4096) {
      readSync(descriptor, byte, 0, 1, start + offset);
      byte[0]! ^= 1;
      writeSync(descriptor, byte, 0, 1, start + offset);
    }
  } finally {
    closeSync(descriptor);
  }
}

/** Fills the boot partition of a disk, so that there is room for only half a kernel image. */
export async function fillBootPartition(subject: Subject, disk: string): Promise<void> {
  const esp = `${disk}@@${partitionOf(disk, 'esp').firstLba * sectorSize}`;
  const tools = await toolsOf(subject);
  const { stdout } = await runTool(tools, 'mdir', ['-i', esp, '::']);
  const free = Number(/([\d ]+) bytes free/.exec(stdout)?.[1]?.replaceAll(' ', ''));
  const { uki } = readBuildReport(subject.second.directory).sizesBytes;
  const file = `${disk}.filler`;
  writeFileSync(file, Buffer.alloc(free - Math.floor(uki / 2), 1));
  await runTool(tools, 'mcopy', ['-i', esp, file, '::filler']);
}

/**
 * Builds the kernel image of the second version (`subject.second`) with another init script. The script is in
 * a second archive after the initrd. Linux unpacks this archive last, so its script replaces the first one.
 */
async function kernelImageWith(subject: Subject, script: string): Promise<Uint8Array> {
  const { directory, recipe } = subject.second;
  const lock = await readLock(lockFile(subject));
  const plan = planImage(await readRecipe(recipe), secondVersionOf(subject), subject.first.architecture);
  const initrd = await readFile(path.join(directory, 'initrd'));
  const over = encodeCpio(
    [{ kind: 'file', name: 'init', executable: true, data: Buffer.from(script) }],
    plan.sourceDateEpoch,
  );
  // An uncompressed archive must begin at a multiple of four bytes.
  const padding = Buffer.alloc((4 - (initrd.length % 4)) % 4);
  const unsigned = await buildUki({
    architecture: architectureOf(subject.first.architecture),
    packageTree: await unpackPackages(openCache(), lock.base),
    kernel: await readFile(path.join(directory, 'kernel')),
    kernelVersion: lock.kernel,
    initrd: Buffer.concat([initrd, padding, over]),
    commandLine: readFileSync(path.join(directory, 'cmdline'), 'utf8').trim(),
    osRelease: plan.osRelease,
  });
  return signerOf(await developmentKeys()).signProgram('the broken kernel image', unsigned);
}

function secondVersionOf(subject: Subject): string {
  return readBuildReport(subject.second.directory).version;
}

function lockFile(subject: Subject): string {
  const { directory } = subject.second;
  return path.join(directory, readBuildReport(directory).files.lock);
}

/**
 * Renames slot B's kernel image as the boot loader does after each try, so that only the last of `maxTries`
 * tries is left. Only for machines that start with systemd-boot.
 */
export async function leaveOneTry(subject: Subject, disk: string, maxTries: number): Promise<void> {
  const { tools, esp, name } = await findKernelImage(subject, disk);
  const later = name.replace(`+${maxTries}.efi`, `+1-${maxTries - 1}.efi`);
  if (later === name) throw new Error(`${name} does not have ${maxTries} tries left`);
  await runTool(tools, 'mren', ['-i', esp, `::EFI/Linux/${name}`, `::EFI/Linux/${later}`]);
}

async function putKernelImage(subject: Subject, disk: string, file: string): Promise<void> {
  const { tools, esp, name } = await findKernelImage(subject, disk);
  await runTool(tools, 'mcopy', ['-o', '-i', esp, file, `::EFI/Linux/${name}`]);
}

/** Returns the name of slot B's kernel image, and what `runTool` needs to change the boot partition. */
async function findKernelImage(
  subject: Subject,
  disk: string,
): Promise<{ readonly tools: Tools; readonly esp: string; readonly name: string }> {
  const tools = await toolsOf(subject);
  const esp = `${disk}@@${partitionOf(disk, 'esp').firstLba * sectorSize}`;
  const { stdout } = await runTool(tools, 'mdir', ['-b', '-i', esp, '::EFI/Linux']);
  const name = /EFI\/Linux\/(trivet-b\S*)/.exec(stdout)?.[1];
  if (name === undefined) throw new Error(`slot B has no kernel image: ${stdout}`);
  return { tools, esp, name };
}

async function toolsOf(subject: Subject): Promise<Tools> {
  return toolsFor(openCache(), await readLock(lockFile(subject)));
}

export function partitionOf(disk: string, name: string): Partition {
  const start = Buffer.alloc(primarySectors * sectorSize);
  const descriptor = openSync(disk, 'r');
  try {
    readSync(descriptor, start, 0, start.length, 0);
  } finally {
    closeSync(descriptor);
  }
  return decodeTable(start).partitions.find((partition) => partition.name === name)!;
}
