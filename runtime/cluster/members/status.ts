/** Composes the cluster's status from what the answering node knows. Pure. */

import type { ClusterStatus, NodeStatus } from '../../admin/protocol.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { warnedOf } from '../../base/problems/sentences.ts';
import type { NodeId } from '../../raft/types.ts';

export interface StatusObservation {
  readonly clusterName: string;
  readonly clusterId: string;
  readonly self: { readonly id: string; readonly name: string };
  readonly leader: NodeId | null;
  readonly revision: number;
  readonly nodes: readonly NodeStatus[];
  /** The number of voters in the cluster's settings. */
  readonly roles: { readonly voters: number };
  /** `cluster.expect`. Default: 1. */
  readonly expect?: number;
  /** The number of members that may vote. */
  readonly mayVote: number;
  readonly time: number | null;
  readonly features: readonly string[];
  readonly problems: readonly Problem[];
}

/** The cluster's status as far as one member knows it. Only the leader knows all of it. */
export function composeStatus(observation: StatusObservation): ClusterStatus {
  const voters = observation.nodes.filter((node) => node.role === 'voter');
  const online = voters.filter((node) => node.online && node.stores !== false);
  const quorum = Math.floor(voters.length / 2) + 1;
  // Witnesses alone keep a quorum, but no application.
  const workers = observation.nodes.filter((node) => node.online && !node.isWitness);
  const survives = Math.max(0, Math.min(online.length - quorum, workers.length - 1));
  const highAvailability = observation.leader !== null && survives > 0;
  return {
    clusterName: observation.clusterName,
    clusterId: observation.clusterId,
    highAvailability,
    // A larger site may have been made smaller since.
    expectedNodes: Math.min(3, observation.expect ?? 1),
    survives,
    reason: highAvailability ? null : explain(observation, voters, online, quorum),
    leader: observation.leader,
    revision: observation.revision,
    nodes: observation.nodes,
    self: { id: observation.self.id, name: observation.self.name, state: 'member' },
    time: observation.time,
    features: observation.features,
    ...warnedOf(observation.problems),
  };
}

/** The status of a machine that is not a member yet. */
export function composeBlankStatus(
  clusterName: string,
  self: { readonly id: string; readonly name: string },
  reason: string,
  problems: readonly Problem[],
): ClusterStatus {
  return {
    clusterName,
    clusterId: null,
    highAvailability: false,
    survives: 0,
    reason,
    leader: null,
    revision: 0,
    nodes: [],
    // Copy only these fields, because the object may also contain the private key.
    self: { id: self.id, name: self.name, state: 'blank' },
    ...warnedOf(problems),
  };
}

/** The status of a node that is refused by its cluster. `own` is the status as far as this node knows it. */
export function fencedStatus(own: ClusterStatus, state: 'removed' | 'copy', reason: string): ClusterStatus {
  return {
    ...own,
    highAvailability: false,
    survives: 0,
    reason,
    leader: null,
    self: { ...own.self, state },
  };
}

/** The status of a node that reaches another voter, but not the leader. */
export function cutOffStatus(own: ClusterStatus, leader: NodeId): ClusterStatus {
  const name = own.nodes.find(({ id }) => id === leader)?.name ?? leader;
  const reason = `${own.self.name} does not reach the leader ${name}, but another voter does. The cluster works without this machine: check the network between the two.`;
  return { ...own, isCutOff: true, reason };
}

function explain(
  { nodes, roles, mayVote, leader, expect = 1 }: StatusObservation,
  voters: readonly NodeStatus[],
  online: readonly NodeStatus[],
  quorum: number,
): string {
  const offline = voters.filter((node) => !node.online).map((node) => node.name);
  const unfit = voters.filter((node) => node.online && node.stores === false);
  if (leader === null) return explainNoLeader(voters.length, online.length, quorum, offline);
  if (online.length > quorum)
    return 'Fewer than two machines that can run pods are online, because the others are witnesses. Switch one on, or add one without node.witness.';
  if (offline.length > 0) {
    return `${offline.join(', ')} ${offline.length === 1 ? 'is' : 'are'} offline and no standby can take the seat: the cluster works, but does not survive another loss. Switch ${offline.length === 1 ? 'it' : 'them'} on again, or add a node.`;
  }
  if (unfit.length > 0) {
    const problems = unfit.map(({ name, problem }) => `${name} cannot store: ${problem ?? ''}`);
    const advice = unfit.every(({ isDiskFull }) => isDiskFull)
      ? 'Free space there: the warnings in the status of that node say what fills its disk.'
      : 'Add a node, or repair the disk.';
    return `${problems.join(' ')} No standby can take the seat: the cluster does not survive the loss of another node. ${advice}`;
  }
  if (roles.voters === 1)
    return 'The cluster is set to have one voter (roles.voters), so it does not survive the loss of that node. For three: trivet config set roles.voters 3.';
  if (nodes.length < roles.voters) {
    const missing = roles.voters - nodes.length;
    if (nodes.length === 1 && expect === 1)
      return 'This site is a single machine, as intended. For high availability, add 2 more.';
    const why =
      nodes.length === 2
        ? ' With two nodes only one votes: if both voted, the cluster would stop as soon as one of them failed.'
        : '';
    return `${nodes.length} of ${roles.voters} nodes are members: add ${missing} more.${why}`;
  }
  if (mayVote < roles.voters)
    return `Only ${mayVote} of ${nodes.length} nodes may vote, and ${roles.voters} are needed: add ${roles.voters - mayVote} that may. Nodes that joined with a token for spares never vote. Nodes with an earlier version vote only after an update.`;
  const waiting = nodes.filter((node) => node.role !== 'voter' && !node.online).map((node) => node.name);
  if (waiting.length > 0) {
    return `These nodes are still starting, or are off: ${waiting.join(', ')}. They vote when they have caught up. If this lasts for minutes, check their power and network.`;
  }
  return 'New nodes are catching up before they vote; no action is needed.';
}

function explainNoLeader(voters: number, online: number, quorum: number, offline: readonly string[]): string {
  if (voters === 0)
    return 'This node has not heard from the leader yet, and does not know the voters. If this lasts for minutes, check the power and network of the other nodes.';
  if (online >= quorum) return 'A leader is being elected; no action is needed.';
  const who = offline.length > 0 ? ` Switch on: ${offline.join(', ')}.` : '';
  return `No leader: ${online} of ${voters} voters can be reached, ${quorum} ${quorum === 1 ? 'is' : 'are'} needed. Without a leader, nothing can be written or read.${who}`;
}
