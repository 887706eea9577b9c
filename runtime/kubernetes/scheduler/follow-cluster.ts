/** Applies the changes of pods and nodes to the cluster state and to the queue of waiting pods. */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject, PodObject } from '../api/objects/object-bytes.ts';
import { isDeleted } from '../api/objects/object-state.ts';
import type { Pod } from '../api/schemas/generated/types/api-core-v1.ts';
import type { Change, Informer } from '../client/machinery/informer.ts';
import type { Informers } from '../client/machinery/informers.ts';
import { hasEnded } from '../client/machinery/pod-state.ts';
import { keyOf, resources } from '../client/object-ref.ts';
import { isExternal } from '../controllers/volumes/external-volumes.ts';
import type { ClusterState } from './cluster/cluster-state.ts';
import { podFacts } from './cluster/pod-facts.ts';
import type { DriverObjects } from './cluster/snapshot.ts';
import type { FollowedProfiles } from './profiles/follow-profiles.ts';
import type { Profile } from './profiles/read-profiles.ts';
import type { SchedulingQueue } from './scheduling-queue.ts';

export interface Followed {
  readonly pods: Informer<Pod>;
  readonly nodes: Informer;
  readonly state: ClusterState;
  readonly queue: SchedulingQueue;
  /** Only pods that name one of these profiles are put on the queue. */
  readonly profiles: FollowedProfiles;
  /**
   * UIDs of pods whose binding the informer has not shown yet. `followCluster` removes a UID when the
   * informer shows the binding.
   */
  readonly assumed: Set<string>;
  /** Called before a waiting pod is put on the queue. */
  readonly onWaiting: (pod: PodObject) => void;
  /** Called with the UID of a pod that no longer waits for a node. */
  readonly onGone: (uid: string) => void;
}

export function followCluster(followed: Followed): void {
  const { pods, nodes, state, queue } = followed;
  nodes.listen(({ old, next }) => {
    if (next === null) state.removeNode(old?.metadata.name ?? '');
    else if (state.putNode(next)) queue.wake('node');
  });
  pods.listen((change) => followPod(followed, change));
}

/** Tries all pods without a node again. Call this when the profiles have changed. */
export function retryWaiting(followed: Followed): void {
  for (const pod of followed.pods.lister.all())
    if (!pod.spec?.nodeName) followPod(followed, { old: null, next: pod });
}

function followPod(
  { state, queue, profiles, assumed, onWaiting, onGone }: Followed,
  { old, next }: Change<Pod>,
): void {
  const pod = next ?? old;
  if (pod === null) return;
  const { uid = '' } = pod.metadata;
  const nodeName = pod.spec?.nodeName ?? '';
  if (next === null || hasEnded(next)) {
    assumed.delete(uid);
    queue.remove(keyOf(pod));
    onGone(uid);
    if (state.removePod(uid)) queue.wake('podRemoved');
  } else if (nodeName !== '') {
    if (assumed.delete(uid) || !state.hasPod(uid)) {
      queue.remove(keyOf(next));
      onGone(uid);
    }
    const facts = podFacts(next);
    if (!state.putPod(facts, nodeName)) return;
    queue.wake('podPlaced');
    // A resize can free resources.
    if (old !== null && !isDeepStrictEqual(podFacts(old).requests, facts.requests)) queue.wake('podRemoved');
  } else if (assumed.has(uid)) {
    // The binding is being written. If it fails, the scheduler tries again.
  } else if (profileFor(profiles, next) === null) {
    queue.remove(keyOf(next));
    onGone(uid);
  } else if (old === null || !isDeepStrictEqual(requirementsOf(old), requirementsOf(next))) {
    onWaiting(next);
    queue.add(keyOf(next), next.spec?.priority ?? 0);
  }
}

/**
 * Returns the profile to use for scheduling the pod. Null if the pod needs no node, belongs to another
 * scheduler, or still has scheduling gates.
 */
export function profileFor(profiles: FollowedProfiles, pod: PodObject): Profile | null {
  const isWaiting = !pod.spec?.nodeName && !isDeleted(pod) && (pod.spec?.schedulingGates ?? []).length === 0;
  return isWaiting ? profiles.named(pod.spec?.schedulerName ?? '') : null;
}

/**
 * Returns the parts of a pod that decide where it fits. The status is left out, because the scheduler changes
 * it after each failed attempt.
 */
function requirementsOf({ metadata, spec }: ApiObject): readonly unknown[] {
  return [metadata.labels, spec];
}

/**
 * Watches the objects of CSI drivers, but only after the cluster has shown a sign of a driver.
 * @param onChange also called when the first lists are complete
 */
export function followDrivers(informers: Informers, onChange: () => void) {
  let objects: DriverObjects | null = null;
  let opened: readonly Informer[] = [];
  const open = (): void => {
    if (objects !== null) return;
    const drivers = informers.of(resources.csiDrivers);
    const capacities = informers.of(resources.csiStorageCapacities);
    const attachments = informers.of(resources.volumeAttachments);
    objects = { drivers: drivers.lister, capacities: capacities.lister, attachments: attachments.lister };
    opened = [drivers, capacities, attachments];
    void Promise.all(opened.map(({ synced }) => synced)).then(() => {
      for (const informer of opened) informer.listen(onChange);
      onChange();
    });
  };
  informers.of(resources.csiNodes).listen(({ next }) => next?.spec?.drivers?.length && open());
  informers.of(resources.storageClasses).listen(({ next }) => isExternal(next?.provisioner ?? '') && open());
  return { objects: () => objects, haveSynced: () => opened.every(({ hasSynced }) => hasSynced()) };
}
