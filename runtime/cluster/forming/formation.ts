/**
 * Decides what a blank machine does next, from the messages of other machines. Pure. If it has found members
 * of one cluster, it joins that cluster. If it has found several clusters, it waits. If it has found only
 * blank machines, it waits until there are enough of them and they all have found each other. Then the
 * machine with the lowest id starts the cluster, after the others have promised not to start one. The
 * promises ensure that two overlapping groups of machines do not start two clusters.
 */
import type { NodeId } from '../../raft/types.ts';

/**
 * A machine that has authenticated with the enrolment secret and has sent a message within the last few
 * seconds.
 */
export interface HeardPeer {
  readonly id: NodeId;
  /** null if the machine is blank. */
  readonly clusterId: string | null;
  /** The other blank machines that this peer has heard from. */
  readonly blanks: readonly NodeId[];
}

export interface FormationObservation {
  readonly self: NodeId;
  readonly expect: number;
  /**
   * Full sentences that say why this machine may only join a cluster, and not start one. Null if it may start
   * one.
   */
  readonly objection: string | null;
  /** Whether discovery has had enough time to find an existing cluster. */
  readonly listenedEnough: boolean;
  readonly peers: readonly HeardPeer[];
}

export type FormationDecision =
  | { readonly kind: 'join'; readonly members: readonly NodeId[] }
  /**
   * All machines have found each other, and this one has the lowest id: ask the others for their promise,
   * then start the cluster.
   */
  | { readonly kind: 'found'; readonly others: readonly NodeId[] }
  | { readonly kind: 'wait'; readonly reason: string };

export function decideFormation(observation: FormationObservation): FormationDecision {
  const { self, expect, peers } = observation;
  const clusters = [...new Set(peers.map((peer) => peer.clusterId).filter((id) => id !== null))].sort();
  if (clusters.length > 1) return { kind: 'wait', reason: severalClusters(clusters) };
  if (clusters.length === 1) {
    return {
      kind: 'join',
      members: peers
        .filter((peer) => peer.clusterId !== null)
        .map((peer) => peer.id)
        .sort(),
    };
  }
  const blanks = [self, ...peers.map((peer) => peer.id)].sort();
  if (observation.objection !== null) return { kind: 'wait', reason: observation.objection };
  if (blanks.length < expect) {
    return {
      kind: 'wait',
      reason: `${blanks.length} of ${expect} nodes found: the cluster starts when ${expect} have found each other (cluster.expect).`,
    };
  }
  if (!observation.listenedEnough)
    return { kind: 'wait', reason: 'Looking for a cluster that exists already.' };
  if (blanks[0] !== self)
    return { kind: 'wait', reason: `Waiting for node ${blanks[0]} to start the cluster.` };
  const disagreeing = peers.filter((peer) => !sameSet([peer.id, ...peer.blanks], blanks));
  if (disagreeing.length > 0)
    return { kind: 'wait', reason: 'Waiting until all nodes have found each other.' };
  return { kind: 'found', others: blanks.filter((id) => id !== self) };
}

/**
 * Decides whether this node gives `candidate` its promise. A promise means that this node will not start a
 * cluster, and will not give a promise to any other candidate.
 * @param mustBeKnown true if vouchers are required: `peers` then lists only machines that have shown a valid
 * voucher
 */
export function decidePromise(
  self: NodeId,
  candidate: NodeId,
  promisedTo: NodeId | null,
  peers: readonly HeardPeer[],
  mustBeKnown = false,
): { readonly granted: true } | { readonly granted: false; readonly reason: string } {
  if (promisedTo !== null && promisedTo !== candidate)
    return { granted: false, reason: `promised to ${promisedTo}` };
  if (peers.some((peer) => peer.clusterId !== null))
    return { granted: false, reason: 'a cluster exists already' };
  if (mustBeKnown && !peers.some(({ id }) => id === candidate))
    return { granted: false, reason: `${candidate} has shown no voucher that counts here` };
  const lowest = [self, candidate, ...peers.map((peer) => peer.id)].sort()[0];
  return lowest === candidate ? { granted: true } : { granted: false, reason: `${lowest} comes first` };
}

function severalClusters(clusters: readonly string[]): string {
  return `There are several clusters of this name here (${clusters.join(', ')}): rename one, or switch off its nodes, and this node joins the other.`;
}

function sameSet(a: readonly NodeId[], sorted: readonly NodeId[]): boolean {
  const other = [...new Set(a)].sort();
  return other.length === sorted.length && other.every((id, index) => id === sorted[index]);
}
