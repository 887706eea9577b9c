/**
 * Decides which pods of a DaemonSet to create and delete. Each node that fits gets one pod. Old pods are
 * replaced step by step. (pkg/controller/daemon: daemon_controller.go, update.go) Pure.
 */
import type { ApiObject, PodObject } from '../../api/objects/object-bytes.ts';
import type { DaemonSetSpec } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { availableInMilliseconds, hasEnded, isReady } from '../../client/machinery/pod-state.ts';
import { amountOf } from '../workloads/amounts.ts';
import { revisionLabel } from '../workloads/revisions.ts';
import { nodeOf } from './daemon-pod.ts';
import type { Fit } from './node-fit.ts';

export interface DaemonFacts {
  readonly spec: DaemonSetSpec;
  /** The hash of the current revision. Up-to-date pods have it in a label. */
  readonly hash: string;
  readonly fits: ReadonlyMap<string, Fit>;
  /** All pods of the DaemonSet, including those that have ended or are being deleted. */
  readonly pods: readonly PodObject[];
  /** For nodes whose last pods failed: the earliest time at which a failed pod may be replaced. */
  readonly waitUntilMilliseconds: ReadonlyMap<string, number>;
  readonly nowMilliseconds: number;
}

export interface PodChanges {
  /** Names of the nodes that get a pod. */
  readonly create: readonly string[];
  readonly remove: readonly ApiObject[];
}

/**
 * Plans the missing and surplus pods, and then the replacement of old pods. Old pods are replaced only while
 * every node has its pod. Otherwise, missing and replaced pods together could exceed `maxUnavailable`.
 */
export function planDaemonPods(facts: DaemonFacts): PodChanges {
  const { spec } = facts;
  const placed = planPlacement(facts);
  if (placed.create.length + placed.remove.length > 0) return placed;
  if (spec.updateStrategy?.type === 'OnDelete') return placed;
  const limits = limitsOf(facts);
  return limits.surge > 0 ? planSurge(facts, limits.surge) : planReplacement(facts, limits.unavailable);
}

/** Groups the pods by the names of their nodes. The oldest pod of a node comes first. */
export function podsByNode(pods: readonly PodObject[]): ReadonlyMap<string, readonly PodObject[]> {
  const age = ({ metadata }: ApiObject): string => `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  return Map.groupBy(
    pods.toSorted((a, b) => (age(a) < age(b) ? -1 : 1)),
    nodeOf,
  );
}

export function isUpdated({ metadata }: ApiObject, hash: string): boolean {
  return metadata.labels?.[revisionLabel] === hash;
}

function planPlacement(facts: DaemonFacts): PodChanges {
  const { fits, pods, waitUntilMilliseconds, nowMilliseconds } = facts;
  const byNode = podsByNode(pods);
  const create = [...fits].filter(([name, fit]) => fit === 'run' && !byNode.has(name)).map(([name]) => name);
  const remove = [...byNode].flatMap(([name, all]) => {
    const onNode = all.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const fit = fits.get(name);
    // The pod garbage collector deletes the pods that ran on a missing node.
    if (fit === undefined) return onNode.filter((pod) => !pod.spec?.nodeName);
    if (fit === 'leave') return onNode;
    const ended = nowMilliseconds < (waitUntilMilliseconds.get(name) ?? 0) ? [] : onNode.filter(hasEnded);
    const running = onNode.filter((pod) => !hasEnded(pod));
    return [...ended, ...surplusOn(facts, running)];
  });
  return { create, remove };
}

/**
 * Returns a node's surplus pods, which must be deleted. A node should have one pod. With a surge, it
 * may have an old and a new pod until the new one is available.
 */
function surplusOn(facts: DaemonFacts, running: readonly ApiObject[]): readonly ApiObject[] {
  if (running.length <= 1) return [];
  if (limitsOf(facts).surge === 0) return running.slice(1);
  const { next, old } = splitPods(facts, running);
  const isReplaced =
    old[0] !== undefined && next[0] !== undefined && (!isReady(old[0]) || isAvailable(facts, next[0]));
  return [...next.slice(1), ...old.slice(isReplaced ? 0 : 1)];
}

/** Deletes old pods, but leaves at most `maxUnavailable` nodes without an available pod. */
function planReplacement(facts: DaemonFacts, maxUnavailable: number): PodChanges {
  const broken: ApiObject[] = [];
  const working: ApiObject[] = [];
  let unavailable = 0;
  for (const { next, old } of livingByNode(facts)) {
    if (old.length === 0 || next.length > 0)
      unavailable += next[0] !== undefined && isAvailable(facts, next[0]) ? 0 : 1;
    // An old pod that is not available is deleted at once, because this does not reduce the number of
    // available pods.
    else (isAvailable(facts, old[0] as ApiObject) ? working : broken).push(old[0] as ApiObject);
  }
  const allowed = Math.max(0, maxUnavailable - unavailable - broken.length);
  return { create: [], remove: [...broken, ...working.slice(0, allowed)] };
}

/**
 * Creates new pods beside old ones. A node whose old pod is not available gets its new pod at once. Among the
 * other nodes, at most `maxSurge` have an extra pod at the same time. `surplusOn` deletes the old pods.
 */
function planSurge(facts: DaemonFacts, maxSurge: number): PodChanges {
  const broken: string[] = [];
  const working: string[] = [];
  let surging = 0;
  for (const { name, next, old } of livingByNode(facts)) {
    // Skip a node that may keep its old pod but must not get a new pod, for example because of a new taint.
    if (old[0] === undefined || facts.fits.get(name) !== 'run') continue;
    if (next.length > 0) surging += 1;
    else (isAvailable(facts, old[0]) ? working : broken).push(name);
  }
  const allowed = Math.max(0, maxSurge - surging);
  return { create: [...broken, ...working.slice(0, allowed)], remove: [] };
}

function livingByNode(facts: DaemonFacts) {
  return [...podsByNode(facts.pods)].map(([name, all]) => {
    const living = all.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    return { name, ...splitPods(facts, living) };
  });
}

function splitPods({ hash }: DaemonFacts, pods: readonly PodObject[]) {
  return {
    next: pods.filter((pod) => isUpdated(pod, hash)),
    old: pods.filter((pod) => !isUpdated(pod, hash)),
  };
}

export function isAvailable({ spec, nowMilliseconds }: DaemonFacts, pod: PodObject): boolean {
  return availableInMilliseconds(pod, spec.minReadySeconds ?? 0, nowMilliseconds) === 0;
}

/**
 * Returns `maxSurge` and `maxUnavailable` as numbers of pods. A percentage is a share of the nodes that need
 * a pod, and is rounded up.
 */
function limitsOf({ spec, fits }: DaemonFacts): { readonly surge: number; readonly unavailable: number } {
  const { type, rollingUpdate } = spec.updateStrategy ?? {};
  const wanted = [...fits.values()].filter((fit) => fit === 'run').length;
  const surge = type === 'OnDelete' ? 0 : amountOf(rollingUpdate?.maxSurge, wanted, Math.ceil);
  const unavailable = amountOf(rollingUpdate?.maxUnavailable ?? 1, wanted, Math.ceil);
  return { surge, unavailable: surge === 0 ? Math.max(1, unavailable) : unavailable };
}
