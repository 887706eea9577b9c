/**
 * Lists the disks and decides which may be written, from the kernel's information (`disk-facts.ts`). Pure. A
 * disk is in use if anything on it is in use: a partition, a volume on a partition, or the backing file of a
 * loop device.
 */

/** An entry of /sys/class/block. */
export interface BlockFacts {
  readonly name: string;
  /** Major and minor number, as in `8:0`. */
  readonly device: string;
  readonly sizeBytes: number;
  /** The disk's logical sector size, which partition tables use as their unit. */
  readonly sectorBytes: number;
  readonly isReadOnly: boolean;
  readonly isRemovable: boolean;
  readonly partitionOf: string | null;
  /** The devices under a device-mapper volume or a RAID. */
  readonly slaves: readonly string[];
  /** For a loop device: the device number of the file system that contains the loop device's file. */
  readonly backingDevice: string | null;
  /** The path under /sys/devices, which shows how the disk is connected. */
  readonly sysPath: string;
  readonly model: string;
}

export interface MachineFacts {
  readonly blocks: readonly BlockFacts[];
  /** The contents of /proc/self/mountinfo and /proc/swaps. */
  readonly mountInfo: string;
  readonly swaps: string;
  /** The kernel's name for each device path in these two files, with symbolic links resolved. */
  readonly resolved: Readonly<Record<string, string>>;
  /** The devices of mounted btrfs file systems; mountinfo names only one device of each. */
  readonly pooled: readonly string[];
}

export interface Disk
  extends Pick<BlockFacts, 'name' | 'sizeBytes' | 'sectorBytes' | 'model' | 'isRemovable' | 'isReadOnly'> {
  readonly path: string;
  readonly bus: 'USB' | 'SD/MMC' | 'loop' | 'other';
  /** Mount points of file systems on the disk, `swap`, or `btrfs`; sorted. */
  readonly uses: readonly string[];
  /** Open volumes (LUKS, LVM, RAID) on the disk. */
  readonly holders: readonly string[];
}

/**
 * Devices that are never a target: memory, volumes on other disks, optical and floppy drives, and an eMMC's
 * boot areas.
 */
const noDisks = /^(ram|zram|dm-|md|sr|fd)\d|^mmcblk\d+(boot\d|rpmb)/;
/**
 * Users mount removable disks below these directories. All other mount points belong to the running system.
 */
const userMounts = /^\/(media|run\/media|mnt)(\/|$)/;

export function findDisks(facts: MachineFacts): Disk[] {
  const uses = usesByBlock(facts);
  const disks = facts.blocks.filter(({ name, partitionOf }) => partitionOf === null && !noDisks.test(name));
  return disks.map((disk) => {
    const above = facts.blocks.filter((block) => liesOn(block, disk.name, facts.blocks));
    return {
      name: disk.name,
      path: `/dev/${disk.name}`,
      sizeBytes: disk.sizeBytes,
      model: disk.model,
      sectorBytes: disk.sectorBytes,
      bus: busOf(disk),
      isRemovable: disk.isRemovable,
      isReadOnly: disk.isReadOnly,
      uses: [...new Set(above.flatMap(({ name }) => uses.get(name) ?? []))].sort(),
      holders: above
        .filter(({ slaves }) => slaves.length > 0)
        .map(({ name }) => name)
        .sort(),
    };
  });
}

/** The disks to offer to the user. */
export function candidates(disks: readonly Disk[]): Disk[] {
  return disks.filter((disk) => disk.bus !== 'loop' && refusalOf(disk, { force: false }) === null);
}

/** The reason why this disk must not be overwritten, with the remedy. Null if it may be overwritten. */
export function refusalOf(disk: Disk, { force }: { readonly force: boolean }): string | null {
  const { path } = disk;
  const ofSystem = disk.uses.filter((use) => !userMounts.test(use));
  if (ofSystem.length > 0)
    return `${path} holds parts of the running system (${ofSystem.join(', ')}) and is never written. Name another disk.`;
  if (disk.uses.length > 0)
    return `${path} is mounted (${disk.uses.join(', ')}). Unmount it first: umount ${disk.uses.map(quoted).join(' ')}`;
  if (disk.holders.length > 0)
    return `${path} is in use by ${disk.holders.join(', ')} (an open LUKS, LVM or RAID volume). Close that first.`;
  if (disk.sizeBytes === 0) return `${path} has no medium in it. Put one in.`;
  if (disk.isReadOnly)
    return `${path} is read-only. A card may have a switch for write protection at its side.`;
  if (disk.sectorBytes !== 512)
    return `${path} has sectors of ${disk.sectorBytes} bytes; the image's partition table is for sectors of 512. Name another disk.`;
  if (!disk.isRemovable && disk.bus === 'other' && !force)
    return `${path}${disk.model ? ` (${disk.model})` : ''} is not a removable disk. Add --force to write to it nevertheless.`;
  return null;
}

/** The disk that contains a partition; null if `name` is not a partition. */
export function diskOfPartition(facts: MachineFacts, name: string): string | null {
  return facts.blocks.find((block) => block.name === name)?.partitionOf ?? null;
}

function quoted(text: string): string {
  return /^[\w/.+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

function busOf({ name, sysPath }: BlockFacts): Disk['bus'] {
  if (name.startsWith('loop')) return 'loop';
  if (/\/usb\d+\//.test(sysPath)) return 'USB';
  return /\/mmc_host\//.test(sysPath) ? 'SD/MMC' : 'other';
}

/** Whether a block device is the disk itself or is backed by the disk, directly or through other devices. */
function liesOn(
  block: BlockFacts,
  disk: string,
  blocks: readonly BlockFacts[],
  seen = new Set<string>(),
): boolean {
  if (block.name === disk) return true;
  if (seen.has(block.name)) return false;
  seen.add(block.name);
  const below = blocks.filter(
    ({ name, device }) =>
      name === block.partitionOf || block.slaves.includes(name) || device === block.backingDevice,
  );
  return below.some((one) => liesOn(one, disk, blocks, seen));
}

function usesByBlock(facts: MachineFacts): ReadonlyMap<string, readonly string[]> {
  const uses = new Map<string, string[]>();
  const add = (name: string | undefined, use: string): void => {
    if (name !== undefined) uses.set(name, [...(uses.get(name) ?? []), use]);
  };
  const byNumber = new Map(facts.blocks.map(({ device, name }) => [device, name]));
  for (const { device, source, mountPoint } of parseMounts(facts.mountInfo)) {
    add(byNumber.get(device), mountPoint);
    // btrfs and other file systems on several disks have a device number that does not belong to any disk, so
    // also use the mount's source device.
    add(facts.resolved[source], mountPoint);
  }
  for (const source of swapSources(facts.swaps)) add(facts.resolved[source], 'swap');
  for (const name of facts.pooled) add(name, 'btrfs');
  return uses;
}

export interface Mount {
  readonly device: string;
  readonly source: string;
  readonly mountPoint: string;
}

/**
 * Parses /proc/self/mountinfo. A line has these fields (proc_pid_mountinfo(5)): number, parent, device, root,
 * mount point, options, optional fields, `-`, type, source.
 */
export function parseMounts(mountInfo: string): Mount[] {
  return mountInfo.split('\n').flatMap((line) => {
    const words = line.split(' ');
    const separator = words.indexOf('-', 6);
    if (separator < 0) return [];
    const [, , device = '', , mountPoint = ''] = words;
    return [
      { device, mountPoint: withoutEscapes(mountPoint), source: withoutEscapes(words[separator + 2] ?? '') },
    ];
  });
}

/**
 * The partitions and devices used for swap. A swap file needs no entry, because its file system is mounted.
 */
export function swapSources(swaps: string): string[] {
  const lines = swaps.split('\n').slice(1);
  return lines
    .filter((line) => /^\S+\s+partition\b/.test(line))
    .map((line) => withoutEscapes(line.split(/\s+/)[0] ?? ''));
}

/** Decodes the characters that the kernel writes as a backslash and three octal digits, such as spaces. */
function withoutEscapes(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 8)),
  );
}
