/** Decides whether the installer writes a disk, and which one. Pure. */
import { sectorSize } from '../../base/formats/gpt/layout.ts';
import type { AnyDisk } from '../disks/list-disks.ts';
import { describeDisks, matches } from '../disks/plan-disks.ts';
import type { InstallerManifest } from './medium.ts';

export interface FoundDisk extends AnyDisk {
  readonly sectorBytes: number;
  /** Whether an installation on this disk was interrupted. */
  readonly isUnfinished: boolean;
  /** Whether a copy of the partition table names Trivet's root, even if Linux does not accept the table. */
  readonly hasRemains: boolean;
}

export type InstallationStep =
  | { readonly kind: 'install' | 'start'; readonly disk: FoundDisk }
  | { readonly kind: 'refuse'; readonly reason: string };

type Rules = Pick<InstallerManifest, 'disk' | 'minDiskBytes'>;

export function planInstallation(
  rules: Rules,
  disks: readonly FoundDisk[],
  isReinstalling: boolean,
): InstallationStep {
  // The rules do not count here. A second system would hide the first, because both name partitions alike.
  const [intact, second] = disks.filter(({ reservedFor }) => reservedFor === 'system');
  const system = intact ?? disks.find(({ hasRemains, isUnfinished }) => hasRemains && !isUnfinished);
  if (system && second)
    return refuse(`${system.file} and ${second.file} both have Trivet. Disconnect one of them.`);
  if (intact && !isReinstalling) return { kind: 'start', disk: intact };
  if (system && !isReinstalling)
    return refuse(
      `${system.file} has Trivet with a damaged partition table. To erase it, restart, hold the space key, and choose "install again".`,
    );
  if (system && findObstacle(rules, system))
    return refuse(
      `${system.file} has Trivet, but does not suit this image. Disconnect it, or correct installer.disk in the recipe.`,
    );
  const fitting = disks.filter((disk) => findObstacle(rules, disk) === null);
  const disk = system ?? fitting.find(({ isUnfinished }) => isUnfinished);
  return disk ? { kind: 'install', disk } : choose(rules, fitting, disks);
}

function choose(
  { disk: rule }: Rules,
  fitting: readonly FoundDisk[],
  all: readonly FoundDisk[],
): InstallationStep {
  const [first, second] = fitting;
  if (!first) return refuse('No disk matches. Connect one, or correct installer.disk in the recipe.');
  const unreadable = fitting.find(({ content }) => content.kind === 'unreadable');
  if (unreadable) return refuse(`${unreadable.file} cannot be read. Unlock, replace or disconnect it.`);
  if (second && rule.ifSeveral === 'refuse')
    return refuse(
      'Several disks match. Disconnect all but one, or set kind, serial, a size or ifSeveral under installer.disk in the recipe.',
    );
  const order = rule.ifSeveral === 'largest' ? -1 : 1;
  const empty = fitting
    .toSorted((a, b) => order * (a.sizeBytes - b.sizeBytes))
    .find(({ content }) => content.kind === 'empty');
  if (empty) return { kind: 'install', disk: empty };
  if (second)
    return refuse(
      'Several disks match, and all have data. Disconnect all but one, or narrow installer.disk in the recipe.',
    );
  // The user may have meant a disk that only its size or its sectors rule out.
  const meant = all.find(
    (disk) =>
      disk !== first &&
      findObstacle({ disk: rule, minDiskBytes: 0 }, { ...disk, sectorBytes: sectorSize }) === null,
  );
  if (meant)
    return refuse(
      `${first.file} has data, and ${meant.file} matches too, but does not suit this image. Disconnect one of them, or narrow installer.disk in the recipe.`,
    );
  if (rule.ifNotEmpty === 'erase') return { kind: 'install', disk: first };
  return refuse(
    `${first.file} has data. To destroy it, set "ifNotEmpty: erase" under installer.disk in the recipe.`,
  );
}

/** Returns why the disk is left out, or null. */
function findObstacle({ disk: rule, minDiskBytes }: Rules, disk: FoundDisk): string | null {
  if (disk.isBusy || disk.reservedFor === 'medium') return 'has an installer, an update or a configuration';
  if (!matches(rule, disk)) return 'does not match installer.disk';
  if (disk.sizeBytes < minDiskBytes) return `is smaller than ${Math.ceil(minDiskBytes / 1e6)}M`;
  if (disk.sectorBytes !== sectorSize) return `has sectors of ${disk.sectorBytes} bytes, not ${sectorSize}`;
  if (rule.serial !== undefined) return null;
  if (disk.kinds.includes('usb') && rule.kind !== 'usb')
    return 'is taken only with "kind: usb" or by its serial';
  // After the system's disk has died, a forgotten stick must not erase the volumes.
  return 'uuid' in disk.content ? 'is an additional disk of Trivet, and is taken only by its serial' : null;
}

function refuse(reason: string): InstallationStep {
  return { kind: 'refuse', reason };
}

/** One line for each disk. */
export function formatDisks(rules: Rules, disks: readonly FoundDisk[]): string {
  const stateOf = (disk: FoundDisk): string => {
    if (disk.isUnfinished) return 'has an unfinished installation';
    if (disk.reservedFor === 'system') return 'has Trivet';
    return disk.content.kind === 'empty' ? 'is empty' : 'has data';
  };
  const lines = disks.map(
    (disk) => `\n  ${describeDisks([disk])} ${findObstacle(rules, disk) ?? stateOf(disk)}`,
  );
  return `Disks:${lines.join('') || ' none'}`;
}
