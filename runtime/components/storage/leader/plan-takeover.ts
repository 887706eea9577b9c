/** Decides when the other copy may take a volume over without waiting for its pods' eviction. Pure. */
import type { VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { peerOf } from '../arbiter.ts';
import { noticeMilliseconds } from '../node/observed-copy.ts';

export interface ObservedUsers {
  readonly record: VolumeRecord;
  readonly isWriterOnline: boolean;
  /** Whether the volume has pods, and all of them ask for a fast failover. */
  readonly wantsFastFailover: boolean;
  /** How long these pods have been on a lost node, while another could run them. Otherwise 0. */
  readonly strandedMilliseconds: number;
}

/** A writer that is only cut off needs this long to miss its quorum, and to kill its pods. */
const dueMilliseconds = noticeMilliseconds + 2_000;

/** Returns null if the record stays as it is. */
export function planTakeover(seen: ObservedUsers): VolumeRecord | null {
  const takeover = stageOf(seen);
  return takeover === seen.record.takeover ? null : { ...seen.record, takeover };
}

function stageOf({ record, isWriterOnline, wantsFastFailover, strandedMilliseconds }: ObservedUsers) {
  if (record.writer === null || !wantsFastFailover) return undefined;
  if (record.takeover === undefined || record.takeover === 'wanted') return 'wanted';
  const isStranded = !isWriterOnline && strandedMilliseconds >= dueMilliseconds;
  return isStranded && peerOf(record, record.writer)?.state === 'current' ? 'due' : 'armed';
}
