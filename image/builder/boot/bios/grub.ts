/** Makes the code with which a BIOS starts a disk: Debian's GRUB, with `grub.cfg` built in. */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { primarySectors } from '../../../../runtime/base/formats/gpt/gpt.ts';
import { bootCodeSize, sectorSize } from '../../../../runtime/base/formats/gpt/layout.ts';
import { encodeCpio } from '../../../base/formats/cpio/cpio.ts';
import { alignmentSectors } from '../../disk/partitions.ts';
import { runTool, type Tools } from '../../tools/tools.ts';
import { blockPlaces, blockSectors } from './section.ts';

export interface BiosLoader {
  /** The beginning of the disk's first sector. */
  readonly bootCode: Uint8Array;
  /** All sectors between the partition table and the first partition. */
  readonly core: Uint8Array;
}

const modules = [
  ['biosdisk', 'part_gpt', 'fat', 'memdisk', 'newc', 'loopback', 'linux', 'serial'],
  ['normal', 'test', 'echo', 'eval', 'file', 'loadenv', 'probe', 'sleep', 'reboot'],
].flat();

/** The fields that grub-bios-setup would fill in. That program needs a real disk. */
const bootSector = { coreSector: 0x5c, driveCheck: 0x66 };
const nextSectorOffset = 0x1f4;

export async function buildBiosLoader(
  tools: Tools,
  packageTree: string,
  workDirectory: string,
): Promise<BiosLoader> {
  const directory = path.join(packageTree, 'usr/lib/grub/i386-pc');
  const at = (name: string): string => path.join(workDirectory, `grub-${name}`);
  const script = (await readFile(new URL('grub.cfg', import.meta.url), 'utf8'))
    .replace('@SECTORS@', blockPlaces.join(' '))
    .replace('@LENGTH@', String(blockSectors));
  const file = { kind: 'file', name: 'grub.cfg', executable: false, data: Buffer.from(script) } as const;
  await writeFile(at('memdisk'), encodeCpio([file], tools.sourceDateEpoch));
  await writeFile(at('first.cfg'), 'normal (memdisk)/grub.cfg\n');
  await runTool(tools, 'grub-mkimage', [
    '--format=i386-pc',
    `--directory=${directory}`,
    `--output=${at('core')}`,
    // The prefix names no disk, so GRUB takes the one that the BIOS has started.
    `--config=${at('first.cfg')}`,
    `--memdisk=${at('memdisk')}`,
    '--prefix=(,gpt1)/trivet',
    ...modules,
  ]);
  const core = Buffer.alloc((alignmentSectors - primarySectors) * sectorSize);
  core.set(await readFile(at('core')));
  core.writeBigUInt64LE(BigInt(primarySectors + 1), nextSectorOffset);
  const bootCode = (await readFile(path.join(directory, 'boot.img'))).subarray(0, bootCodeSize);
  bootCode.writeBigUInt64LE(BigInt(primarySectors), bootSector.coreSector);
  // Switches on the correction for a BIOS that passes a floppy's number for a hard disk.
  bootCode.set([0x90, 0x90], bootSector.driveCheck);
  return { bootCode, core };
}
