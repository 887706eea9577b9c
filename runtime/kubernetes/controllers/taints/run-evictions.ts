/** The controller that deletes pods from nodes whose taints they no longer tolerate. */

import { timeOf } from '../../../base/clock.ts';
import type { ApiObject, PodObject } from '../../api/objects/object-bytes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { isReady, nodeOf } from '../../client/machinery/pod-state.ts';
import { resources } from '../../client/object-ref.ts';
import { switchedOffAnnotation } from '../nodes/node-object.ts';
import type { Member } from '../nodes/watch-nodes.ts';
import { driverOf, isExclusiveDisk } from '../volumes/external-volumes.ts';
import { canMove, type ObservedPlacement } from './can-move.ts';
import {
  evictingTaints,
  isSilent,
  nextEvictionInMilliseconds,
  type ObservedPods,
  planEvictions,
  toleratedMilliseconds,
} from './plan-evictions.ts';

/** The state that the controller keeps for a node with taints. */
interface Tainted {
  /**
   * For each pod that tolerates the node only for a limited time: when this machine first noticed it on the
   * tainted node. A new leader starts measuring from zero, so a pod may stay longer than its limit, but never
   * shorter.
   */
  readonly sinceMilliseconds: ReadonlyMap<string, number>;
  readonly marked: ReadonlySet<string>;
  /** When the machine was first seen running while its Node had the taints. */
  readonly upSinceMilliseconds: number | null;
}

const unknown: Tainted = { sinceMilliseconds: new Map(), marked: new Set(), upSinceMilliseconds: null };
/**
 * A machine that runs gets this time to become ready, as long as in Kubernetes. After a power cut, its pods
 * may already serve from the local copy.
 */
const recoveryMilliseconds = 300_000;

/** @param members returns null while the list of members is not available */
export function runEvictions(
  context: ControllerContext,
  members: () => readonly Member[] | null = () => [],
): void {
  const { clock, informers } = context;
  const client = context.clientOf('node-controller');
  const nodes = informers.of(resources.nodes);
  const pods = informers.of(resources.pods);
  const placement = followPlacement(context);
  const tainted = new Map<string, Tainted>();
  const observe = (name: string): ObservedPods => {
    const node = nodes.lister.byKey(name);
    const now = timeOf(clock.wallNow());
    // Most nodes respond and have no NoExecute taint. No pod is evicted from such a node, so skip the slow
    // search for its pods.
    if (node === null || (evictingTaints(node).length === 0 && !isSilent(node))) {
      tainted.delete(name);
      return { node, pods: [], limitedMilliseconds: new Map(), marked: new Set(), now };
    }
    const own = pods.lister.all().filter((pod) => nodeOf(pod) === name);
    const before = tainted.get(name) ?? unknown;
    const nowMilliseconds = clock.now();
    const limited = own.filter((pod) => toleratedMilliseconds(pod, node) !== null);
    const unready = own.filter((pod) => !isReady(pod) || before.marked.has(uidOf(pod)));
    const sinceMilliseconds = new Map(
      limited.map(uidOf).map((uid) => [uid, before.sinceMilliseconds.get(uid) ?? nowMilliseconds]),
    );
    const marked = new Set(isSilent(node) ? unready.map(uidOf) : []);
    const known = members();
    // The machines of a site that was shut down start at different speeds.
    const isUp =
      Boolean(node.metadata.annotations?.[switchedOffAnnotation]) ||
      (known?.some((one) => one.name === name && (one.isOnline || one.isRestarting)) ?? false);
    const upSinceMilliseconds = before.upSinceMilliseconds ?? (isUp ? nowMilliseconds : null);
    const mayRecover =
      known === null ||
      (isUp && nowMilliseconds - (upSinceMilliseconds ?? nowMilliseconds) < recoveryMilliseconds);
    const cluster = { ...placement, nodes: nodes.lister.all() };
    const spared = new Set(
      limited
        .filter((pod) => mayRecover || !canMove(pod, cluster) || placement.hasUnguardedDisk(pod))
        .map(uidOf),
    );
    tainted.set(name, { sinceMilliseconds, marked, upSinceMilliseconds });
    const limitedMilliseconds = new Map(
      [...sinceMilliseconds].map(([uid, since]) => [uid, nowMilliseconds - since]),
    );
    return { node, pods: own, limitedMilliseconds, marked, spared, now };
  };
  runWriter(context, client, {
    name: 'taints',
    sources: [nodes, { informer: pods, keysOf: (pod) => [nodeOf(pod)].filter((name) => name !== '') }],
    reads: placement.informers,
    observe,
    plan: planEvictions,
    againAfter: nextEvictionInMilliseconds,
  });
}

function followPlacement({ informers }: ControllerContext) {
  const claims = informers.of(resources.persistentVolumeClaims);
  const volumes = informers.of(resources.persistentVolumes);
  const owners = new Map<string, Informer>([
    ['ReplicaSet', informers.of(resources.replicaSets)],
    ['ReplicationController', informers.of(resources.replicationControllers)],
    ['StatefulSet', informers.of(resources.statefulSets)],
    ['Job', informers.of(resources.jobs)],
  ]);
  const lookUps: Omit<ObservedPlacement, 'nodes'> = {
    volumeOf: (namespace, name) =>
      volumes.lister.byKey(claims.lister.get(namespace, name)?.spec?.volumeName ?? ''),
    ownerOf: ({ metadata }) => {
      const owner = metadata.ownerReferences?.find((one) => owners.has(one.kind));
      return owners.get(owner?.kind ?? '')?.lister.get(metadata.namespace ?? '', owner?.name ?? '') ?? null;
    },
  };
  // Without attachments, nothing keeps the replacement from a disk that the cut-off node still writes to.
  const isUnguarded = (volume: ApiObject | null): boolean => {
    if (!isExclusiveDisk(volume)) return false;
    const drivers = informers.of(resources.csiDrivers);
    return !drivers.hasSynced() || drivers.lister.byKey(driverOf(volume))?.spec?.attachRequired === false;
  };
  const hasUnguardedDisk = (pod: PodObject): boolean =>
    (pod.spec?.volumes ?? [])
      .map((one) => one.persistentVolumeClaim?.claimName ?? '')
      .some((name) => isUnguarded(lookUps.volumeOf(pod.metadata.namespace ?? '', name)));
  return { ...lookUps, hasUnguardedDisk, informers: [claims, volumes, ...owners.values()] };
}

function uidOf({ metadata }: ApiObject): string {
  return metadata.uid ?? '';
}
