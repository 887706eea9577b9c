/**
 * Decides which followers get their entries in batches. A commit needs only the fastest quorum. A follower
 * outside this quorum "rests" after it was sent entries: it gets no further entries until the driver calls
 * `endRests`. So it syncs its disk once for many writes. If a faster follower fails, a commit is delayed by
 * at most one rest period.
 */
import { isChanging } from './membership.ts';
import type { RaftNode } from './node.ts';
import type { FollowerProgress } from './progress.ts';
import { hasQuorum } from './quorum.ts';

/** Whether the follower lacks entries that must wait for the end of its rest. */
export function isHeldBack(node: RaftNode, progress: FollowerProgress): boolean {
  return progress.resting && progress.next <= node.log.lastIndex && mayRest(node, progress);
}

/** A follower may rest if none of its clients is waiting, and the leader has a quorum of faster followers. */
export function mayRest(node: RaftNode, progress: FollowerProgress): boolean {
  if (progress.hurriedTicks > 0 || node.transfer !== null || isChanging(node)) return false;
  return hasQuorum(node.log.configuration, (id) => {
    const other = node.progress.get(id);
    return id === node.id || (other?.state === 'replicate' && isAhead(other, progress));
  });
}

/**
 * Whether `other` is faster than the follower with `progress`. Ties are broken by `matchOrder`, so that the
 * followers of the fastest quorum never rest.
 */
function isAhead(other: FollowerProgress, progress: FollowerProgress): boolean {
  if (other.hurriedTicks > 0) return true;
  return other.match === progress.match
    ? other.matchOrder < progress.matchOrder
    : other.match > progress.match;
}
