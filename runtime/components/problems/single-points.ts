/**
 * Finds the workloads that one lost machine would stop, for `trivet status` and the dashboard. They are no
 * problems, so no trial or alert sees them. The rules are those of `controllers/taints/`. Pure.
 */
import type { ClusterStatus } from '../../admin/protocol.ts';
import type { ApiObject, PodObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { keyOf, resources } from '../../kubernetes/client/object-ref.ts';
import { unreachableKey } from '../../kubernetes/controllers/nodes/plan-node-health.ts';
import { canMove, type ObservedPlacement } from '../../kubernetes/controllers/taints/can-move.ts';
import { toleratedMilliseconds } from '../../kubernetes/controllers/taints/plan-evictions.ts';
import { isExclusiveDisk } from '../../kubernetes/controllers/volumes/external-volumes.ts';
import { reaches } from '../../kubernetes/controllers/volumes/find-volume.ts';
import { recordOf } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import type { Rights } from '../site-copy/rights.ts';
import { idOf, isReady, isWatched, ownerOf } from './application-problems.ts';
import { describePoint, type PointFacts, type SinglePoint, type SinglePoints } from './describe-point.ts';

type Cluster = Pick<ClusterStatus, 'nodes' | 'survives' | 'leader'>;
type Cause = Pick<PointFacts, 'cause' | 'claim'>;

const maxListed = 100;
const lostNode = { spec: { taints: [{ key: unreachableKey, effect: 'NoExecute' }] } } as unknown as ApiObject;

/** Null on a site with one machine for pods, and without a leader, when the pods' states are outdated. */
export function findSinglePoints(rights: Rights, cluster: Cluster): SinglePoints | null {
  if (!hasSinglePoints(cluster)) return null;
  const placement = placementOf(rights);
  const serving = rights.list(resources.pods).filter((pod) => isWatched(pod) && isReady(pod));
  const all = [...Map.groupBy(serving, (pod) => idOf(ownerOf(pod))).values()].flatMap((pods) => {
    const owner = ownerOf(pods[0]!);
    const [node, second] = new Set(pods.map(({ spec }) => spec?.nodeName));
    if (owner.kind === 'Job' || !node || second !== undefined) return [];
    // One pod that returns is enough. The pods of a StatefulSet have different claims.
    const obstacles = pods.map((pod) => findObstacle(pod, placement, cluster));
    const cause = (obstacles.includes(null) ? null : obstacles[0]) ?? explainReturn(pods, placement);
    return describePoint({ ...owner, ...cause, node, pods: pods.length });
  });
  const rank = ({ returns, cause }: SinglePoint): number => Number(returns) + Number(cause === 'onePod');
  return {
    stopped: all.length,
    stayDown: all.filter(({ returns }) => !returns).length,
    workloads: all.sort((a, b) => rank(a) - rank(b) || (a.subject < b.subject ? -1 : 1)).slice(0, maxListed),
    isComplete: rights.shortened.length === 0,
  };
}

/** Whether `findSinglePoints` has an answer, so that the objects are worth reading. */
export function hasSinglePoints({ nodes, leader }: Cluster): boolean {
  return leader !== null && nodes.filter(({ isWitness }) => !isWitness).length > 1;
}

function placementOf(rights: Rights): ObservedPlacement {
  const claims = new Map(rights.list(resources.persistentVolumeClaims).map((one) => [keyOf(one), one]));
  const owners = new Map<string, ApiObject>([
    ...rights.list(resources.deployments).map((one) => [`Deployment ${keyOf(one)}`, one] as const),
    ...rights.list(resources.statefulSets).map((one) => [`StatefulSet ${keyOf(one)}`, one] as const),
  ]);
  return {
    nodes: rights.list(resources.nodes),
    volumeOf: (namespace, name) => {
      const claim = claims.get(`${namespace}/${name}`);
      return claim ? rights.volumeOf(claim) : null;
    },
    ownerOf: (pod) => owners.get(idOf(ownerOf(pod))) ?? null,
  };
}

/** Returns what keeps the pod from returning on another machine; null if nothing does. */
function findObstacle(pod: PodObject, placement: ObservedPlacement, cluster: Cluster): Cause | null {
  const node = pod.spec?.nodeName ?? '';
  const volumes = volumesOf(pod, placement);
  const isReachedElsewhere = (volume: ApiObject): boolean =>
    placement.nodes.some(
      ({ metadata: { name = '', labels = {} } }) => name !== node && reaches({ name, labels }, volume),
    );
  const bound = volumes.find(({ volume }) => !isReachedElsewhere(volume));
  if (bound) return { cause: recordOf(bound.volume) ? 'oneCopy' : 'localClaim', claim: bound.claim };
  if (ownerOf(pod).kind === 'Pod') return { cause: 'noController' };
  if (!canMove(pod, placement)) return { cause: 'tied' };
  if (toleratedMilliseconds(pod, lostNode) === null) return { cause: 'toleration' };
  const disk = volumes.find(({ volume }) => isExclusiveDisk(volume));
  if (disk) return { cause: 'driverDisk', claim: disk.claim };
  const isVoter = cluster.nodes.some(({ name, role }) => name === node && role === 'voter');
  return isVoter && cluster.survives === 0 ? { cause: 'noQuorum' } : null;
}

function explainReturn(pods: readonly PodObject[], placement: ObservedPlacement): Cause {
  const [first = [], second] = pods.map((pod) => volumesOf(pod, placement));
  if (second === undefined) return { cause: 'onePod' };
  const shared = first.find(
    ({ claim, volume }) => recordOf(volume) && second.some((one) => one.claim === claim),
  );
  return shared ? { cause: 'sharedClaim', claim: shared.claim } : { cause: 'together' };
}

function volumesOf(pod: PodObject, { volumeOf }: ObservedPlacement) {
  return (pod.spec?.volumes ?? []).flatMap((one) => {
    const claim = one.persistentVolumeClaim?.claimName ?? '';
    const volume = volumeOf(pod.metadata.namespace ?? '', claim);
    return volume === null ? [] : { claim, volume };
  });
}
