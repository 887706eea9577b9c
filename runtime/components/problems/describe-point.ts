/** Says what the loss of its machine would do to a workload, and how to prevent that. Pure. */

export interface PointFacts {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** The machine that has all its ready pods. */
  readonly node: string;
  /** The number of its ready pods. */
  readonly pods: number;
  readonly cause:
    | 'localClaim'
    | 'oneCopy'
    | 'driverDisk'
    | 'tied'
    | 'toleration'
    | 'noController'
    | 'noQuorum'
    | 'together'
    | 'sharedClaim'
    | 'onePod';
  /** The name of the claim, if one is the cause. */
  readonly claim?: string;
}

export interface SinglePoint extends Pick<PointFacts, 'namespace' | 'node' | 'cause' | 'claim'> {
  /** Such as `Deployment shop/web`. */
  readonly subject: string;
  /** Whether it starts again on another machine, without a command. */
  readonly returns: boolean;
  /** One sentence with the effect and its cause. */
  readonly title: string;
  /** The remedy; '' if none is needed. */
  readonly advice: string;
}

export interface SinglePoints {
  /** The number of workloads that one lost machine would stop. */
  readonly stopped: number;
  /** How many of those would not return by themselves. */
  readonly stayDown: number;
  /** At most 100. Those that stay down come first, and those with a single pod last. */
  readonly workloads: readonly SinglePoint[];
  /** False if the site has more objects than were read. */
  readonly isComplete: boolean;
}

export function describePoint(facts: PointFacts): SinglePoint {
  const { kind, namespace, name, node, cause, claim } = facts;
  const subject = `${kind} ${namespace}/${name}`;
  const returns = cause === 'together' || cause === 'sharedClaim' || cause === 'onePod';
  const [reason, advice] = explain(facts);
  const effect = returns ? `moves to another machine if ${node} fails` : `stays down without ${node}`;
  const title = `${subject} ${effect}${returns ? ', and is down until then' : ''}: ${reason}.`;
  return { subject, namespace, node, cause, ...(claim && { claim }), returns, title, advice };
}

function explain({ kind, namespace, name, node, pods, cause, claim }: PointFacts): readonly [string, string] {
  switch (cause) {
    case 'localClaim':
      return [
        `its PVC ${claim} is only there`,
        `With the addon storage: trivet volumes move ${namespace}/${claim} --to-class replicated`,
      ];
    case 'oneCopy':
      return [`its PVC ${claim} has no second current copy`, 'See what the other copy needs: trivet volumes'];
    case 'driverDisk':
      return [
        `the disk of its PVC ${claim} waits for that machine`,
        'After a loss, the problem VolumeHeld has the command that frees the disk.',
      ];
    case 'tied':
      return [
        'no other machine can run it',
        'Let its node name, selector, affinity and tolerations admit a second machine that is ready.',
      ];
    case 'toleration':
      return ['it tolerates a lost machine for ever', 'Give its NoExecute toleration "tolerationSeconds".'];
    case 'noController':
      return ['nothing replaces a single pod', 'Run it in a Deployment or StatefulSet.'];
    case 'noQuorum':
      return ['the cluster needs that machine to move pods', 'Keep at least three machines online.'];
    case 'together':
      return [
        `all its ${pods} ready pods run on ${node}`,
        kind === 'Deployment' || kind === 'StatefulSet'
          ? `To spread them: kubectl -n ${namespace} rollout restart ${kind.toLowerCase()}/${name}`
          : 'To spread them, delete one of them.',
      ];
    case 'sharedClaim':
      return [`all its ${pods} ready pods run on ${node}, because they share the PVC ${claim}`, ''];
    case 'onePod':
      return ['it has only one ready pod', ''];
  }
}
