/** The parts of a machine that the installer uses. `image/builder/installer/init` prepares the paths. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { readMachineSerial } from '../../cluster/enrolment/machine-serial.ts';
import { thisHost } from '../disks/disk-host.ts';
import { listAllDisks } from '../disks/list-disks.ts';
import type { FoundDisk } from './plan-installation.ts';
import { hasRemains, isUnfinished } from './write-system.ts';

export interface InstallerHost {
  readonly paths: { readonly manifest: string; readonly medium: string; readonly work: string };
  readonly listDisks: () => readonly FoundDisk[];
  readonly readSerial: () => string | null;
  /** Whether a person has chosen "install again" in the boot menu. */
  readonly isReinstalling: () => boolean;
  readonly hasBios?: boolean;
  /** Set after a start over the network. The machine then gets its bundle at its test. */
  readonly reportUrl?: string;
  /** Returns the program's output, and throws if it fails. */
  readonly run: (program: string, ...words: string[]) => string;
  readonly pauseOneSecond: () => Promise<void>;
  readonly tell: (text: string) => void;
}

const chosenEntry = '/sys/firmware/efi/efivars/LoaderEntrySelected-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f';

export const installerHost: InstallerHost = {
  paths: { manifest: '/etc/installer.json', medium: '/medium', work: '/run' },
  listDisks: () =>
    listAllDisks().map((disk) => ({
      ...disk,
      sectorBytes: Number(readFileSync(`/sys/block/${path.basename(disk.file)}/queue/logical_block_size`)),
      isUnfinished: disk.content.kind === 'other' && isUnfinished(disk.file),
      hasRemains: disk.content.kind === 'other' && hasRemains(disk),
    })),
  readSerial: readMachineSerial,
  hasBios: !existsSync('/sys/firmware/efi'),
  isReinstalling: () => existsSync(chosenEntry) && readFileSync(chosenEntry, 'utf16le').includes('reinstall'),
  run: (program, ...words) => {
    const { status, stdout, stderr, error } = spawnSync(program, words, { encoding: 'utf8' });
    if (status !== 0) throw new Error(`${program} failed: ${(error?.message ?? stderr).trim()}`);
    return stdout;
  },
  pauseOneSecond: thisHost.pauseOneSecond,
  tell: (text) => process.stdout.write(`${text}\n`),
};
