/**
 * Builds the installer from the parts of an image. Its signed kernel image has the digests of the partitions
 * and the rules for the disk, so Secure Boot covers both.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import type { SystemDiskRule } from '../../../runtime/config/disks-schema.ts';
import { factoryProtocol } from '../../../runtime/machine/installer/factory-protocol.ts';
import {
  type Content,
  describeContent,
  type InstallerManifest,
  trimFat,
} from '../../../runtime/machine/installer/medium.ts';
import { encodeCpio } from '../../base/formats/cpio/cpio.ts';
import { writeFat } from '../boot/esp.ts';
import { buildInitrd } from '../boot/initrd.ts';
import { loaderFiles } from '../boot/uefi.ts';
import { buildUki } from '../boot/uki.ts';
import type { BuildContext } from '../context.ts';
import { minDataBytes } from '../disk/data-partition.ts';
import { alignmentSectors, type DiskLayout } from '../disk/partitions.ts';
import type { ImageParts } from '../make-parts.ts';
import { derivedUuid } from '../plan/plan.ts';
import { verityBlockSize } from '../root/erofs.ts';
import { placeCopy, placeText } from '../root/place.ts';
import { writeIso } from './iso.ts';
import { installerImage, installerNeeds } from './needs.ts';

export interface InstallerOptions extends BuildContext {
  readonly disk: SystemDiskRule;
  readonly parts: ImageParts;
  readonly layout: DiskLayout;
  readonly output: string;
}

const mebibyte = 2 ** 20;
const applets = 'sh cat chroot cmp dd ip losetup mkdir mount reboot sleep umount'.split(' ');

export async function buildInstaller(options: InstallerOptions): Promise<void> {
  const { tools, signer, workDirectory, output } = options;
  const [tree, bootImage] = [path.join(workDirectory, 'medium'), path.join(workDirectory, 'medium.fat')];
  const manifest = JSON.stringify(await placePartitions(options, tree));
  await placeText(tree, 'installer.json', manifest);
  const uki = signer.signProgram('the installer', await buildKernelImage(options, manifest));
  const { shim } = options.parts;
  const files = [
    ...(await loaderFiles(options, shim)),
    {
      target: 'loader/entries/reinstall.conf',
      content: `title Erase this machine's Trivet and install again\nsort-key zz\nefi /${installerImage}\n`,
    },
    { target: installerImage, content: uki },
  ];
  // FAT16 can stay below 32 MiB, the largest size that the boot catalogue of a CD can state.
  const sizeBytes =
    (Math.ceil(shim.reduce((sum, { content }) => sum + content.length, uki.length) / mebibyte) + 1) *
    mebibyte;
  await writeFat({ ...options, files, sizeBytes, output: bootImage }, ['-F', '16', '-n', 'INSTALLER']);
  await writeIso({ tools, tree, bootImage, output });
}

async function placePartitions(
  { plan, parts, layout, disk }: InstallerOptions,
  tree: string,
): Promise<InstallerManifest> {
  const sources = { esp: parts.espFile, 'root-a': parts.root.dataFile, 'verity-a': parts.root.hashFile };
  const contents: Record<string, Content> = {};
  for (const [name, source] of Object.entries(sources)) {
    await placeCopy(tree, name, source);
    if (name === 'esp') await trimFat(path.join(tree, name));
    contents[name] = await describeContent(path.join(tree, name));
  }
  const { bios } = parts;
  const imageBytes = layout.diskSectors * sectorSize;
  return {
    title: `${plan.name} ${plan.version}`,
    disk,
    table: {
      diskGuid: derivedUuid('disk'),
      partitions: layout.partitions,
      ...(bios && { firstUsableLba: alignmentSectors }),
    },
    imageBytes,
    minDiskBytes: imageBytes + minDataBytes,
    loader: plan.architecture.removableMediaPath,
    ...(bios && { bios: { bootCode: base64Of(bios.bootCode), core: base64Of(bios.core) } }),
    factoryProtocol,
    contents,
  };
}

/** Leaves out the zeros at the end, which the installer writes anyway. */
function base64Of(bytes: Uint8Array): string {
  return Buffer.from(bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1)).toString('base64');
}

async function buildKernelImage(options: InstallerOptions, manifest: string): Promise<Uint8Array> {
  const { plan, parts, sourceDateEpoch } = options;
  const { modules, root } = parts;
  const { stages } = parts.initrdDrivers;
  const programs = await buildInitrd({
    ...options,
    modules,
    encryptsData: false,
    drivers: {
      ...parts.initrdDrivers,
      stages: {
        always: stages.always,
        watchdog: [],
        rescue: [],
        disks: [...stages.disks, ...installerNeeds.modules],
      },
    },
    init: { script: new URL('init', import.meta.url), applets, programs: ['usr/bin/efibootmgr'] },
  });
  const blocks = root.dataBytes / verityBlockSize;
  const texts = {
    'etc/installer.json': manifest,
    'etc/verity.table': `0 ${blocks * 8} verity 1 /dev/loop0 /dev/loop1 4096 4096 ${blocks} 1 sha256 ${root.rootHash} ${root.salt}`,
  };
  const entries = Object.entries(texts).map(
    ([name, text]) => ({ kind: 'file', name, executable: false, data: Buffer.from(text) }) as const,
  );
  // The kernel unpacks both archives. The programs have their own, so that the cache can keep it.
  const facts = encodeCpio([{ kind: 'directory', name: 'etc' }, ...entries], sourceDateEpoch);
  return buildUki({
    ...options,
    kernelVersion: modules.kernelVersion,
    commandLine: plan.commandLine,
    osRelease: plan.osRelease.replace('PRETTY_NAME="', '$&Install '),
    kernel: await readFile(parts.kernelFile),
    initrd: Buffer.concat([facts, await readFile(programs)]),
  });
}
