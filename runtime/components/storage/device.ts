/** The state of a DRBD device, in the kernel's own words. Pure. */

export interface Device {
  /** For example `StandAlone`, `WFConnection` (waiting), `Connected` or `SyncSource`. */
  readonly connection: string;
  readonly isPrimary: boolean;
  readonly isPeerPrimary: boolean;
  /** `Consistent`: complete, but not compared with the peer yet. */
  readonly disk: string;
  readonly peerDisk: string;
  /** Whether all reads and writes wait for the arbiter. */
  readonly isFrozen: boolean;
  readonly outOfSyncBytes: number;
}

/** Reads `/proc/drbd`. Returns null if the device is missing, or has neither a disk nor a connection. */
export function readDevice(text: string, minor: number): Device | null {
  const pattern = `^ *${minor}: cs:(\\w+) ro:(\\w+)/(\\w+) ds:(\\w+)/(\\w+) . ([rs]).*\\n.* oos:(\\d+)`;
  const match = new RegExp(pattern, 'm').exec(text);
  if (match === null) return null;
  const [, connection = '', role, peerRole, disk = '', peerDisk = '', flag, kibibytes] = match;
  return {
    connection,
    isPrimary: role === 'Primary',
    isPeerPrimary: peerRole === 'Primary',
    disk,
    peerDisk,
    isFrozen: flag === 's',
    outOfSyncBytes: Number(kibibytes) * 1024,
  };
}

/** Whether both copies are equal, and every write goes to both. */
export function isMirrored({ connection, disk, peerDisk }: Device): boolean {
  return connection === 'Connected' && disk === 'UpToDate' && peerDisk === 'UpToDate';
}

/** Whether the kernel knows no reason to distrust the disk. */
export function isComplete(disk: string): boolean {
  return disk === 'UpToDate' || disk === 'Consistent';
}

export function isDetached(disk: string): boolean {
  return disk === 'Diskless' || disk === 'Failed';
}
