/** A node's view of its copy of one volume, and the steps that it can take. */

import type { VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { Asking } from '../arbiter.ts';
import type { SavedCopy } from './copy-folder.ts';

export interface ObservedCopy extends Asking {
  /** Null if this node has no complete files. */
  readonly files: (Omit<SavedCopy, 'title'> & { readonly bytes: number }) | null;
  readonly isMounted: boolean;
  /** Whether an error has made the mounted file system read-only. Default: false. */
  readonly needsRepair?: boolean;
  /** How long something has been waiting for the volume, or holding it open; null if nothing does. */
  readonly wantedMilliseconds: number | null;
  /** Whether a pod of this node has it. */
  readonly isUsed: boolean;
  /** Whether the disk has failed, and the record may not say so yet. */
  readonly hasFailed: boolean;
  /** Why the copy cannot be used; otherwise ''. */
  readonly problem: string;
  /** Whether the device's connection has the peer and the generation of the record. */
  readonly hasRightLink: boolean;
  readonly isPeerOnline: boolean;
  /** Whether the files are a clone of the other copy, and were seen beside their original. */
  readonly isClone?: boolean;
  /** How long the device has not been connected to a writer. */
  readonly aloneMilliseconds: number;
  readonly percent: number | null;
}

export type Step =
  /**
   * After the record was stored, `promote` makes the device primary, and `invalidate` makes it take all data
   * from the other copy.
   */
  | {
      readonly kind: 'record' | 'promote' | 'invalidate';
      readonly record: VolumeRecord;
      readonly why: string;
    }
  | { readonly kind: Action };

export type Action =
  | 'makeFiles'
  | 'growFiles'
  | 'removeFiles'
  | 'saveRecord'
  /** Saves the record beside a copy that it no longer names. */
  | 'saveSuccessors'
  | 'attach'
  | 'connect'
  | 'disconnect'
  | 'mount'
  /** Repairs the file system, and mounts it. */
  | 'repair'
  /** Kills the volume's pods, and unmounts it. The device stays as it is. */
  | 'stopPods'
  | 'growFileSystem'
  /** Unmounts the volume, and makes the device secondary. */
  | 'demote'
  /** Kills the volume's pods, and removes the device. */
  | 'takeDown';

/** A writer whose device has been frozen for this long kills its pods. */
export const giveUpMilliseconds = 15_000;
/** The other copy waits longer, because the two nodes notice a broken link up to six seconds apart. */
export const deposeMilliseconds = 25_000;
/** A node misses its quorum up to this much later than the leader misses the node. */
export const noticeMilliseconds = 6_000;
/** With a fast failover, a frozen writer kills its pods this long after it has missed the quorum too. */
const isolatedMilliseconds = 1_000;
/** Unless one of them has closed the link, the two nodes notice its loss at most three seconds apart. */
export const takeoverMilliseconds = 5_000;

export function mustGiveUp(
  record: VolumeRecord | null,
  frozenMilliseconds: number | null,
  withoutQuorumMilliseconds: number,
): boolean {
  if (frozenMilliseconds === null) return false;
  const isIsolated = record?.takeover !== undefined && withoutQuorumMilliseconds >= isolatedMilliseconds;
  return isIsolated || frozenMilliseconds >= giveUpMilliseconds;
}
