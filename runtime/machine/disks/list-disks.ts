/** Lists the disks that the setting `node.disks` can select, from sysfs. */
import { constants } from 'node:fs';
import path from 'node:path';
import { readOrEmpty } from '../../base/files/optional-files.ts';
import { closeSync, existsSync, openSync, readdirSync, realpathSync } from '../../base/host/files.ts';
import type { DiskKind } from '../../config/disks-schema.ts';
import { isInstaller } from '../installer/medium.ts';
import { updatePartitionName } from '../updates/format.ts';
import { type BlockDevice, type DiskContent, readContent } from './disk-content.ts';

export interface Disk extends BlockDevice {
  /** The kernel counts up whenever a disk is connected. */
  readonly sequence: string;
  readonly kinds: readonly DiskKind[];
  /** Empty if the disk tells none. */
  readonly serial: string;
  /** Whether it is mounted, or a part of another device. */
  readonly isBusy: boolean;
  readonly content: DiskContent;
}

export interface AnyDisk extends Disk {
  /** A medium has an update, an installer or a cloud's configuration. */
  readonly reservedFor: 'system' | 'medium' | null;
}

const minBytes = 64 * 2 ** 20;
const sectorBytes = 512;
const configLabels = ['cidata', 'CIDATA', 'config-2', 'CONFIG-2'];

/**
 * Leaves out reserved disks, without claiming them even for a moment.
 * @param root for tests
 */
export function listDisks(root = '/'): readonly Disk[] {
  return findDisks(root)
    .filter((directory) => reservationOf(root, directory) === null)
    .map((directory) => readDisk(root, directory));
}

export function listAllDisks(root = '/'): readonly AnyDisk[] {
  return findDisks(root).map((directory) => ({
    ...readDisk(root, directory),
    reservedFor: reservationOf(root, directory),
  }));
}

/** Returns the names of the disks with a Trivet system. Reads only sysfs, so it needs no privileges. */
export function listSystemDisks(root = '/'): readonly string[] {
  return findDisks(root)
    .filter((directory) => labelsOf(directory).includes('root-a'))
    .map((directory) => path.basename(directory));
}

/** Returns directories of sysfs. Leaves out virtual and read-only devices. */
function findDisks(root: string): readonly string[] {
  return readdirSync(path.join(root, 'sys/block'))
    .filter((name) => /^((sd|vd|xvd)[a-z]+|nvme\d+n\d+|mmcblk\d+)$/.test(name))
    .sort()
    .map((name) => path.join(root, 'sys/block', name))
    .filter((directory) => sizeOf(directory) >= minBytes && read(directory, 'ro') !== '1');
}

function sizeOf(directory: string): number {
  return Number(read(directory, 'size')) * sectorBytes;
}

function readDisk(root: string, directory: string): Disk {
  const device = { file: path.join(root, 'dev', path.basename(directory)), sizeBytes: sizeOf(directory) };
  return {
    ...device,
    sequence: read(directory, 'diskseq'),
    kinds: kindsOf(realpathSync(directory)),
    serial: serialOf(realpathSync(directory)),
    isBusy: isBusy(device.file),
    content: readContent(device),
  };
}

function reservationOf(root: string, directory: string): AnyDisk['reservedFor'] {
  const name = path.basename(directory);
  const partitions = partitionsOf(directory);
  const labels = labelsOf(directory);
  const hasConfig = configLabels
    .map((label) => path.join(root, 'dev/disk/by-label', label))
    .some((link) => existsSync(link) && [name, ...partitions].includes(path.basename(realpathSync(link))));
  if (labels.includes('root-a')) return 'system';
  const isMedium =
    hasConfig || labels.includes(updatePartitionName) || isInstaller(path.join(root, 'dev', name));
  return isMedium ? 'medium' : null;
}

function partitionsOf(directory: string): readonly string[] {
  return readdirSync(directory).filter((entry) => entry.startsWith(path.basename(directory)));
}

function labelsOf(directory: string): readonly string[] {
  return partitionsOf(directory).flatMap(
    (one) => /^PARTNAME=(.*)$/m.exec(read(directory, `${one}/uevent`))?.[1] ?? [],
  );
}

function kindsOf(directory: string): readonly DiskKind[] {
  const name = path.basename(directory);
  if (name.startsWith('mmcblk')) return ['card'];
  if (name.startsWith('nvme')) return ['nvme', 'ssd'];
  const medium = read(directory, 'queue/rotational') === '1' ? 'hdd' : 'ssd';
  if (/\/usb\d+\//.test(directory)) return ['usb', medium];
  return /\/virtio\d+\//.test(directory) ? ['virtio', medium] : [medium];
}

function serialOf(directory: string): string {
  // The SCSI page with the serial number has a header of four bytes.
  let serial =
    read(directory, 'serial') || read(directory, 'device/serial') || read(directory, 'device/vpd_pg80', 4);
  for (let above = directory; serial === '' && /\/usb\d+\//.test(above); above = path.dirname(above)) {
    serial = read(above, 'serial');
    if (existsSync(path.join(above, 'idVendor'))) break;
  }
  return serial.replace(/[^ -~]/g, '').trim();
}

function isBusy(file: string): boolean {
  try {
    closeSync(openSync(file, constants.O_RDONLY | constants.O_EXCL));
    return false;
  } catch {
    return true;
  }
}

function read(directory: string, name: string, start = 0): string {
  return readOrEmpty(path.join(directory, name), 'latin1').slice(start).trim();
}
