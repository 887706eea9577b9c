/** The controller that deletes pods from nodes whose taints they no longer tolerate. */
import type { ApiObject } from '../../apiserver/objects/object-bytes.ts';
import { listAt, stringAt } from '../../apiserver/objects/read-path.ts';
import { keyOf, resources } from '../client/places.ts';
import { perform, type Write } from '../client/writes.ts';
import type { ControllerContext } from '../controller-context.ts';
import { timeOf } from '../machinery/clock.ts';
import { runController } from '../machinery/controller.ts';
import { isReady } from '../machinery/pod-state.ts';
import type { Member } from '../nodes/watch-nodes.ts';
import { canMove, type ObservedPlacement } from './can-move.ts';
import {
  evictingTaints,
  isSilent,
  nextEvictionInMs,
  type ObservedPods,
  planEvictions,
  toleratedMs,
} from './plan-evictions.ts';

/** The state that the controller keeps for a node with taints. */
interface Tainted {
  /**
   * For each pod that tolerates the node only for a limited time: when this machine first noticed it on the
   * tainted node. A new leader starts measuring from zero, so a pod may stay longer than its limit, but never
   * shorter.
   */
  readonly sinceMs: ReadonlyMap<string, number>;
  readonly marked: ReadonlySet<string>;
  /** When the machine was first seen running while its Node had the taints. */
  readonly upSinceMs: number | null;
}

const unknown: Tainted = { sinceMs: new Map(), marked: new Set(), upSinceMs: null };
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
      return { node, pods: [], limitedMs: new Map(), marked: new Set(), now };
    }
    const own = pods.lister.all().filter((pod) => nodeOf(pod) === name);
    const before = tainted.get(name) ?? unknown;
    const nowMs = clock.now();
    const limited = own.filter((pod) => toleratedMs(pod, node) !== null);
    const unready = own.filter((pod) => !isReady(pod) || before.marked.has(uidOf(pod)));
    const sinceMs = new Map(limited.map(uidOf).map((uid) => [uid, before.sinceMs.get(uid) ?? nowMs]));
    const marked = new Set(isSilent(node) ? unready.map(uidOf) : []);
    const known = members();
    const isUp = known?.some((one) => one.name === name && (one.isOnline || one.isRestarting)) ?? false;
    const upSinceMs = before.upSinceMs ?? (isUp ? nowMs : null);
    const mayRecover = known === null || (isUp && nowMs - (upSinceMs ?? nowMs) < recoveryMilliseconds);
    const cluster = { ...placement, nodes: nodes.lister.all() };
    const spared = new Set(limited.filter((pod) => mayRecover || !canMove(pod, cluster)).map(uidOf));
    tainted.set(name, { sinceMs, marked, upSinceMs });
    const limitedMs = new Map([...sinceMs].map(([uid, since]) => [uid, nowMs - since]));
    return { node, pods: own, limitedMs, marked, spared, now };
  };
  runController(
    {
      name: 'taints',
      sources: [
        { informer: nodes, keysOf: (node) => [keyOf(node)] },
        { informer: pods, keysOf: (pod) => [nodeOf(pod)].filter((name) => name !== '') },
      ],
      reads: placement.informers,
      observe,
      plan: planEvictions,
      act: (write: Write) => perform(client, write),
      againAfter: nextEvictionInMs,
    },
    context,
  );
}

function followPlacement({ informers }: ControllerContext) {
  const claims = informers.of(resources.persistentVolumeClaims);
  const volumes = informers.of(resources.persistentVolumes);
  const owners = new Map([
    ['ReplicaSet', informers.of(resources.replicaSets)],
    ['ReplicationController', informers.of(resources.replicationControllers)],
    ['StatefulSet', informers.of(resources.statefulSets)],
    ['Job', informers.of(resources.jobs)],
  ]);
  const lookUps: Omit<ObservedPlacement, 'nodes'> = {
    volumeOf: (namespace, name) =>
      volumes.lister.byKey(stringAt(claims.lister.get(namespace, name), 'spec', 'volumeName')),
    ownerOf: ({ metadata }) => {
      const owner = listAt(metadata, 'ownerReferences').find((one) => owners.has(stringAt(one, 'kind')));
      return (
        owners.get(stringAt(owner, 'kind'))?.lister.get(metadata.namespace ?? '', stringAt(owner, 'name')) ??
        null
      );
    },
  };
  return { ...lookUps, informers: [claims, volumes, ...owners.values()] };
}

function nodeOf(pod: ApiObject): string {
  return stringAt(pod, 'spec', 'nodeName');
}

function uidOf({ metadata }: ApiObject): string {
  return metadata.uid ?? '';
}
