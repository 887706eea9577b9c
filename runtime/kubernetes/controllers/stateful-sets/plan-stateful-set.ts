/**
 * Plans the pods of a StatefulSet. Pods are created from the lowest ordinal up. They are deleted and updated
 * from the highest ordinal down. (pkg/controller/statefulset/stateful_set_control.go) Pure.
 */

import type { ApiObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { StatefulSet, StatefulSetStatus } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { claimOwned } from '../../client/machinery/ownership.ts';
import { availableInMilliseconds, hasEnded, isReady } from '../../client/machinery/pod-state.ts';
import type { EventText } from '../../client/machinery/record-events.ts';
import { resources } from '../../client/object-ref.ts';
import { removalOf, statusChange, type Write } from '../../client/writes.ts';
import { maxPodsAtOnce, roomForPods } from '../workloads/pending-limit.ts';
import { findRevisions, planOldRevisions, planRevision, revisionLabel } from '../workloads/revisions.ts';
import { isDoomed, planClaimOwners } from './plan-claims.ts';
import { claimsOf, ordinalOf, specOf, statefulPod } from './stateful-pod.ts';

export interface ObservedStatefulSet {
  readonly set: ObjectLike<StatefulSet>;
  /** The pods and revisions that the StatefulSet owns or may adopt. */
  readonly pods: readonly PodObject[];
  readonly revisions: readonly ApiObject[];
  /** The volume claims in the namespace, by name. */
  readonly claims: ReadonlyMap<string, ApiObject>;
  readonly nowMilliseconds: number;
}

export interface SetAction {
  readonly owner: ApiObject;
  readonly write: Write;
  readonly event?: EventText;
}

interface Facts extends ObservedStatefulSet {
  /** The revision of the current template. */
  readonly update: ApiObject;
  /** The revision of pods that were not updated yet. */
  readonly current: ApiObject;
  /** The lowest ordinal. */
  readonly start: number;
  /** The pod of each wanted ordinal; null if it does not exist. Ends early if very many are missing. */
  readonly wanted: readonly (ApiObject | null)[];
  /** Pods whose ordinals are not wanted, the highest ordinal first. */
  readonly surplus: readonly ApiObject[];
  /** Whether each pod waits for the pod with the next lower ordinal. */
  readonly isOrdered: boolean;
}

export function planStatefulSet(observed: ObservedStatefulSet): readonly SetAction[] {
  const { set } = observed;
  if (isDeleted(set)) return [];
  const pods = claimOwned(set, resources.pods, observed.pods);
  const owned = claimOwned(set, resources.controllerRevisions, observed.revisions);
  const revisions = findRevisions(set, owned.owned);
  const writes = [...pods.writes, ...owned.writes, ...planRevision(set, revisions)];
  const claimed = writes.map((write) => ({ owner: set, write }));
  // The pods need the name of the revision. If the revision does not exist yet, this plan creates it, and the
  // next plan creates the pods.
  if (revisions.current === null) return claimed;
  const facts = factsOf({ ...observed, pods: pods.owned }, revisions.current, owned.owned);
  const status = statusOf(facts);
  const inUse = new Set([
    ...pods.owned.map(revisionOf),
    status.currentRevision ?? '',
    status.updateRevision ?? '',
  ]);
  const old = { ...revisions, old: revisions.old.filter(({ metadata }) => !inUse.has(metadata.name ?? '')) };
  const changes = [
    ...statusChange(resources.statefulSets, set, status),
    ...planOldRevisions(set, old, new Set()),
    // A surplus pod must own its claims before it is deleted.
    ...planClaimOwners(facts),
  ];
  return [...claimed, ...changes.map((write) => ({ owner: set, write })), ...planPods(facts)];
}

function factsOf(observed: ObservedStatefulSet, update: ApiObject, revisions: readonly ApiObject[]): Facts {
  const { set, pods } = observed;
  const { replicas = 1, ordinals, podManagementPolicy } = specOf(set);
  const start = ordinals?.start ?? 0;
  const byOrdinal = new Map(pods.map((pod) => [ordinalOf(set, pod), pod]));
  const isWanted = (ordinal: number): boolean => ordinal >= start && ordinal < start + replicas;
  const known = set.status?.currentRevision ?? '';
  return {
    ...observed,
    update,
    current: revisions.find(({ metadata }) => metadata.name === known) ?? update,
    start,
    wanted: Array.from(
      { length: Math.min(replicas, pods.length + maxPodsAtOnce) },
      (_, index) => byOrdinal.get(start + index) ?? null,
    ),
    surplus: [...byOrdinal]
      .filter(([ordinal]) => ordinal >= 0 && !isWanted(ordinal))
      .sort(([a], [b]) => b - a)
      .map(([, pod]) => pod),
    isOrdered: podManagementPolicy !== 'Parallel',
  };
}

function planPods(facts: Facts): readonly SetAction[] {
  const { set, start, wanted, isOrdered } = facts;
  const actions: SetAction[] = [];
  let room = roomForPods(set, facts.pods);
  for (const [index, pod] of wanted.entries()) {
    if (actions.length >= maxPodsAtOnce) return actions;
    // An ordered set waits for each pod anyway.
    if (pod === null && !isOrdered && room-- <= 0) continue;
    const step = planReplica(facts, start + index, pod);
    actions.push(...step);
    if (isOrdered && (step.length > 0 || pod === null || !isAvailable(facts, pod))) return actions;
  }
  const lowestUnhealthy = facts.surplus.findLast((pod) => !isAvailable(facts, pod));
  for (const pod of facts.surplus) {
    // In an ordered set, an unhealthy pod is not deleted while a pod with a lower ordinal is unhealthy too.
    // The unhealthy pods may have the only copies of the application's data.
    if (isOrdered && !isAvailable(facts, pod) && pod !== lowestUnhealthy) return actions;
    if (!isDeleted(pod)) actions.push(deletionOf(set, pod));
    if (isOrdered) return actions;
  }
  return actions.length > 0 ? actions : planUpdate(facts);
}

/** Creates a missing pod with its claims. Deletes a pod that has ended, so that the next plan replaces it. */
function planReplica(facts: Facts, ordinal: number, pod: PodObject | null): readonly SetAction[] {
  const { set, claims } = facts;
  if (pod !== null) {
    if (isDeleted(pod)) return [];
    // Create missing claims again: a pending pod whose claim was deleted could never start.
    if (pod.status?.phase === 'Pending') return createClaims(facts, pod.metadata.name ?? '');
    if (!hasEnded(pod)) return [];
    const reason = 'RecreatingFailedPod';
    const message = `StatefulSet ${set.metadata.namespace}/${set.metadata.name} is recreating ${pod.status?.phase ?? ''} Pod ${pod.metadata.name}`;
    return [{ ...deletionOf(set, pod), event: { type: 'Warning', reason, message } }];
  }
  const made = statefulPod(set, ordinal, revisionFor(facts, ordinal));
  const { name = '' } = made.metadata;
  const existing = claimsOf(set, name).flatMap(({ metadata }) => claims.get(metadata.name ?? '') ?? []);
  if (existing.some((claim) => isDoomed(claim, name))) return [];
  return [
    ...createClaims(facts, name),
    {
      owner: set,
      write: { kind: 'create', of: resources.pods, object: made },
      event: created(`create Pod ${name} in StatefulSet ${set.metadata.name} successful`),
    },
  ];
}

function createClaims({ set, claims }: Facts, podName: string): readonly SetAction[] {
  const missing = claimsOf(set, podName).filter(({ metadata }) => !claims.has(metadata.name ?? ''));
  return missing.map((claim) => {
    const message = `create Claim ${claim.metadata.name} Pod ${podName} in StatefulSet ${set.metadata.name} success`;
    const write: Write = { kind: 'create', of: resources.persistentVolumeClaims, object: claim };
    return { owner: set, write, event: created(message) };
  });
}

function created(message: string): EventText {
  return { type: 'Normal', reason: 'SuccessfulCreate', message };
}

function deletionOf(set: ObjectLike<StatefulSet>, pod: PodObject): SetAction {
  const message = `delete Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name} successful`;
  const event: EventText = { type: 'Normal', reason: 'SuccessfulDelete', message };
  return { owner: set, write: removalOf(resources.pods, pod), event };
}

/**
 * Returns the revision from which a missing pod is created. Pods with an ordinal below `partition` get the
 * old revision.
 */
function revisionFor({ set, start, current, update }: Facts, ordinal: number): ApiObject {
  const { updateStrategy } = specOf(set);
  const partition = updateStrategy?.rollingUpdate?.partition ?? 0;
  return updateStrategy?.type !== 'OnDelete' && ordinal < start + partition ? current : update;
}

/** Deletes the outdated pod with the highest ordinal, if all pods with higher ordinals are available. */
function planUpdate(facts: Facts): readonly SetAction[] {
  const { set, wanted, update } = facts;
  const { updateStrategy } = specOf(set);
  if (updateStrategy?.type === 'OnDelete' || wanted.length < (specOf(set).replicas ?? 1)) return [];
  for (let index = wanted.length - 1; index >= (updateStrategy?.rollingUpdate?.partition ?? 0); index -= 1) {
    const pod = wanted[index] ?? null;
    if (pod === null || isDeleted(pod)) return [];
    if (revisionOf(pod) !== update.metadata.name) return [deletionOf(set, pod)];
    if (!isAvailable(facts, pod)) return [];
  }
  return [];
}

function isAvailable({ set, nowMilliseconds }: Facts, pod: PodObject): boolean {
  const seconds = specOf(set).minReadySeconds ?? 0;
  return !isDeleted(pod) && availableInMilliseconds(pod, seconds, nowMilliseconds) === 0;
}

function revisionOf({ metadata }: ApiObject): string {
  return metadata.labels?.[revisionLabel] ?? '';
}

function statusOf(facts: Facts): StatefulSetStatus {
  const { set, pods, update, current, wanted } = facts;
  const count = (matches: (pod: PodObject) => boolean): number => pods.filter(matches).length;
  const of = ({ metadata }: ApiObject) =>
    count((pod) => !isDeleted(pod) && revisionOf(pod) === metadata.name);
  const [ready, updated] = [count((pod) => isReady(pod) && !isDeleted(pod)), of(update)];
  const isRolling = specOf(set).updateStrategy?.type !== 'OnDelete';
  const isComplete =
    isRolling && updated === wanted.length && ready === wanted.length && pods.length === ready;
  return {
    ...set.status,
    observedGeneration: set.metadata.generation,
    replicas: pods.length,
    readyReplicas: ready,
    availableReplicas: count((pod) => isAvailable(facts, pod)),
    updatedReplicas: updated,
    currentReplicas: isComplete ? updated : of(current),
    currentRevision: (isComplete ? update : current).metadata.name,
    updateRevision: update.metadata.name,
  };
}
