/** Judges from a node's own measurements whether its disk is fit to store the cluster's data. Pure. */

export interface DiskObservation {
  /** Whether a write to the log or the state failed because the disk is full. */
  readonly isFull: boolean;
  /** Whether free space is so low that commands are refused if they would make the data larger. */
  readonly isLow: boolean;
  /** How long the current write to the log has been waiting; 0 if there is none. */
  readonly waitingMilliseconds: number;
  /** How long the most recent writes to the log took. */
  readonly syncMilliseconds: readonly number[];
}

export interface DiskProblem {
  /** The problem and what to do about it, in full sentences. */
  readonly text: string;
  /** False if the disk cannot store new data. Such a node does not count for high availability. */
  readonly stores: boolean;
  /** Set if free space is the remedy. */
  readonly isFull?: true;
}

/**
 * A disk that has not completed a write for this long counts as not answering. No write on a working disk
 * takes that long, not even on a memory card during its internal garbage collection.
 */
const silentMilliseconds = 6_000;
const slowMilliseconds = 1_500;
const minSyncs = 8;

export function decideDiskHealth(disk: DiskObservation): DiskProblem | null {
  if (disk.isFull)
    return {
      text: 'The disk is full: nothing can be stored until space is free again.',
      stores: false,
      isFull: true,
    };
  if (disk.isLow) {
    const text =
      'The disk is nearly full: new data is refused until space is free again. Delete what is not needed, or make the disk larger.';
    return { text, stores: false, isFull: true };
  }
  if (disk.waitingMilliseconds >= silentMilliseconds)
    return { text: 'The disk does not answer: replace it if this continues.', stores: false };
  if (!isMostlySlow(disk.syncMilliseconds)) return null;
  return {
    text: 'Writes are very slow: each takes more than a second. The CPU or the disk is overloaded, or the disk is failing. If this continues on an idle machine, test the disk: trivet check-hardware.',
    stores: true,
  };
}

/** Whether the median is slow. Counts instead of sorting, because this is checked for every write. */
function isMostlySlow(syncs: readonly number[]): boolean {
  let slow = 0;
  for (const milliseconds of syncs) if (milliseconds >= slowMilliseconds) slow += 1;
  return syncs.length >= minSyncs && 2 * slow >= syncs.length;
}
