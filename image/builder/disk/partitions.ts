/** Calculates the partitions of the disk, their positions, and the size of the image. Pure. */

import { backupSectors, type Partition } from '../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { alignUp } from '../../../runtime/base/formats/struct.ts';
import type { Architecture } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import { derivedUuid, slotNames } from '../plan/plan.ts';
import type { RootFileSystem } from '../root/erofs.ts';
import type { Target } from '../targets.ts';

export interface DiskLayout {
  readonly partitions: readonly Partition[];
  readonly diskSectors: number;
}

export interface DiskOptions {
  readonly architecture: Architecture;
  readonly target: Pick<Target, 'bootPartitionType'>;
  readonly espBytes: number;
  readonly slotBytes: number;
  readonly verityBytes: number;
  readonly root: Pick<RootFileSystem, 'rootHash' | 'dataBytes' | 'hashBytes'>;
}

/** Partitions are aligned to mebibytes, which suits every disk. */
export const alignmentSectors = 2048;

/**
 * The fraction of a slot that the first version of an image should leave free. The slots of a device keep
 * their size, and later versions of the same packages usually grow.
 */
export const advisedFreeShare = 0.15;
/** A build fails below this fraction. It is lower, so that a slot that has filled up still gets updates. */
const minFreeShare = 0.1;
const mebibyte = 1024 * 1024;

/**
 * Calculates the partitions ESP, root-a, verity-a, root-b and verity-b. The data partition is not one of
 * them, because systemd-repart creates it on the device.
 * @throws BuildError `does-not-fit` if the root file system leaves too little room in its slot.
 */
export function layOutDisk(options: DiskOptions): DiskLayout {
  checkSlot(options.slotBytes, options.root.dataBytes);
  checkHashTree(options.verityBytes, options.root.hashBytes);
  const { rootPartitionType, verityPartitionType } = options.architecture;
  const wanted = [
    {
      name: 'esp',
      type: options.target.bootPartitionType,
      guid: derivedUuid('partition esp'),
      sizeBytes: options.espBytes,
    },
  ];
  for (const slot of slotNames) {
    const [rootGuid, verityGuid] = slotGuids(slot, options.root.rootHash);
    wanted.push({
      name: `root-${slot}`,
      type: rootPartitionType,
      guid: rootGuid,
      sizeBytes: options.slotBytes,
    });
    wanted.push({
      name: `verity-${slot}`,
      type: verityPartitionType,
      guid: verityGuid,
      sizeBytes: options.verityBytes,
    });
  }
  let nextLba = alignmentSectors;
  const partitions = wanted.map(({ name, type, guid, sizeBytes }) => {
    const partition = { name, type, guid, firstLba: nextLba, sectors: sizeBytes / sectorSize };
    nextLba = alignUp(nextLba + partition.sectors, alignmentSectors);
    return partition;
  });
  return { partitions, diskSectors: alignUp(nextLba + backupSectors, alignmentSectors) };
}

/**
 * Returns the GUIDs of a slot's root and verity partitions. For slot a, they are the two halves of the root
 * hash, as the Discoverable Partitions Specification requires. Slot b is empty, and its GUIDs are the same in
 * every image.
 */
function slotGuids(slot: (typeof slotNames)[number], rootHash: string): [string, string] {
  if (slot !== 'a') return [derivedUuid(`partition root-${slot}`), derivedUuid(`partition verity-${slot}`)];
  return [guidOf(rootHash.slice(0, 32)), guidOf(rootHash.slice(32, 64))];
}

function guidOf(hex: string): string {
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

export function fitsSlot(slotBytes: number, rootBytes: number): boolean {
  return slotBytes - rootBytes >= slotBytes * minFreeShare;
}

function checkSlot(slotBytes: number, rootBytes: number): void {
  const free = slotBytes - rootBytes;
  if (fitsSlot(slotBytes, rootBytes)) return;
  const [root, slot] = [Math.ceil(rootBytes / mebibyte), slotBytes / mebibyte];
  const left = free < 0 ? 'does not fit in' : `leaves only ${Math.floor((free / slotBytes) * 100)} % free of`;
  const wanted = Math.ceil(rootBytes / (1 - advisedFreeShare) / mebibyte);
  throw new BuildError(
    'does-not-fit',
    `The root file system has ${root} MiB and ${left} a slot of ${slot} MiB. ${minFreeShare * 100} % must stay free for later versions: leave out packages or images, or set sizes.slot in the recipe to at least ${wanted}M. Existing devices keep the slot size of their first image.`,
  );
}

function checkHashTree(verityBytes: number, hashBytes: number): void {
  if (hashBytes <= verityBytes) return;
  const [room, needed] = [verityBytes, hashBytes].map((bytes) => Math.ceil(bytes / mebibyte));
  throw new BuildError(
    'does-not-fit',
    `The root file system's hash tree has room for ${room} MiB, but ${needed} MiB are needed: increase sizes.slot in the recipe.`,
  );
}
