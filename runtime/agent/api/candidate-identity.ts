/**
 * The identities of the processes in the leader election of the controllers. Each identity contains the
 * node's ID.
 */
import type { Member } from '../../kubernetes/controllers/nodes/watch-nodes.ts';

/** @param uid differs after each start of the process */
export function candidateIdentity(nodeId: string, uid: string): string {
  return `${nodeId}_${uid}`;
}

/**
 * Whether the process with the identity `holder` has ended, or runs on a member that the cluster has lost.
 * @param own the identity of this process
 * @param members null while they are unknown
 */
export function isLostHolder(holder: string, own: string, members: readonly Member[] | null): boolean {
  const nodeId = nodeOf(holder);
  // Only one process uses a node's data directory, so an earlier process of this node has ended.
  if (nodeId === nodeOf(own)) return holder !== own;
  return members?.find(({ id }) => id === nodeId)?.isOnline === false;
}

function nodeOf(identity: string): string {
  return identity.slice(0, identity.indexOf('_'));
}
