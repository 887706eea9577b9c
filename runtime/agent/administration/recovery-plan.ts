/**
 * Decides whether this node may continue alone after a lost quorum, and lists what would be lost. The
 * recovery is refused while there is a leader or enough voters to elect one. It is also refused on a node
 * that has no data, or older data than another reachable node. Pure.
 */
export interface RecoveryObservation {
  readonly clusterName: string;
  readonly clusterId: string;
  /** The role of this node. */
  readonly role: Role;
  readonly leader: string | null;
  /** All other members. `log` is null for a node that does not answer. */
  readonly others: readonly {
    readonly name: string;
    readonly role: Role;
    readonly log: LogEnd | null;
  }[];
  readonly log: LogEnd;
  /** Whether the node can decrypt its Secrets. Also true if it has no Secrets. */
  readonly knowsApiKeys: boolean;
}

/** A standby has the data, but does not vote. A spare has no data. */
type Role = 'voter' | 'standby' | 'spare';

export interface LogEnd {
  readonly term: number;
  readonly index: number;
}

export interface RecoveryPlan {
  readonly clusterName: string;
  readonly clusterId: string;
  /** Why the recovery is refused, and what to do instead; null if it is allowed. */
  readonly refusal: string | null;
  /** The last log entry of this node. Later entries are lost. */
  readonly log: LogEnd;
  readonly notReachable: readonly string[];
  readonly warnings: readonly string[];
}

export function planRecovery(observation: RecoveryObservation): RecoveryPlan {
  const { clusterName, clusterId, others, log, knowsApiKeys } = observation;
  const notReachable = others.filter((other) => other.log === null).map(({ name }) => name);
  const names = notReachable.length > 0 ? notReachable.join(', ') : 'none';
  return {
    clusterName,
    clusterId,
    log,
    notReachable,
    refusal: findRefusal(observation),
    warnings: [
      `Confirmed writes that did not reach this node are lost for good. Nodes that do not answer may have such writes: ${names}.`,
      'This node becomes the only voter of a new cluster. If members of the old cluster come back, they set their data aside and join the new one. Switch them on one at a time, because a majority of the old voters would continue the old cluster.',
      'The new cluster applies the manifests of its image, even if that release was rolled back.',
      'All settings, operators and removals stay. The new cluster has a new CA, so kubeconfigs and tokens must be created again. Unfinished restores are cancelled.',
      'Enrolment stays as it is. If it is closed, old members wait like new machines, until: trivet nodes approve',
      'Outside of a fleet, remote access through a relay ends until somebody on the site’s network sets it up again.',
      'Writes that were never confirmed to a client may take effect.',
      'Do this on one node only: otherwise there will be two clusters.',
      ...(knowsApiKeys
        ? []
        : [
            'This node does not know the keys that encrypt the Secrets of the Kubernetes API, so the Secrets would be lost. If possible, recover on a node that was a voter: voters know the keys.',
          ]),
    ],
  };
}

function findRefusal({ leader, others, role, log, clusterName }: RecoveryObservation): string | null {
  if (leader !== null)
    return `The cluster "${clusterName}" has a leader (${leader}) and works: there is nothing to recover.`;
  if (log.index === 0)
    return 'This node holds no data (it is a spare, or new): recover on a node that was a voter or a standby.';
  const newer = others.find((other) => other.log !== null && isNewer(other.log, log));
  if (newer)
    return `${newer.name} answers and has newer data (entry ${newer.log?.index} of term ${newer.log?.term}; this node: entry ${log.index} of term ${log.term}): recover there.`;
  const voters = [...others, { role, log }].filter((node) => node.role === 'voter');
  const answering = voters.filter((voter) => voter.log !== null).length;
  if (answering > voters.length / 2)
    return `${answering} of ${voters.length} voters answer: they are enough to elect a leader, which takes seconds. If there is still no leader then, try again.`;
  return null;
}

function isNewer(a: LogEnd, b: LogEnd): boolean {
  return a.term > b.term || (a.term === b.term && a.index > b.index);
}
