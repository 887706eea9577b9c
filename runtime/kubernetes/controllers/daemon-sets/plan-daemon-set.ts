/**
 * Keeps one pod of a DaemonSet on each node that fits, and writes the DaemonSet's status.
 * (pkg/controller/daemon) Pure.
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { DaemonSet, DaemonSetStatus } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { claimOwned } from '../../client/machinery/ownership.ts';
import { availableInMilliseconds, isReady } from '../../client/machinery/pod-state.ts';
import { isSameStatus } from '../../client/machinery/status.ts';
import { resources } from '../../client/object-ref.ts';
import type { PodAction } from '../workloads/make-pods.ts';
import {
  findRevisions,
  hashOf,
  planOldRevisions,
  planRevision,
  revisionLabel,
} from '../workloads/revisions.ts';
import { daemonPod, daemonSpec } from './daemon-pod.ts';
import { fitOf } from './node-fit.ts';
import { type DaemonFacts, isUpdated, planDaemonPods, podsByNode } from './plan-pods.ts';

export interface ObservedDaemonSet {
  /** null if it was deleted */
  readonly set: ObjectLike<DaemonSet> | null;
  /** The pods and revisions that the DaemonSet owns or may adopt. */
  readonly pods: readonly ApiObject[];
  readonly revisions: readonly ApiObject[];
  readonly nodes: readonly ApiObject[];
  /** For nodes whose last pods failed: the earliest time at which a failed pod may be replaced. */
  readonly waitUntilMilliseconds: ReadonlyMap<string, number>;
  readonly nowMilliseconds: number;
}

/** At most this many pods are created or deleted before the controller observes the state again. */
const maxPodsAtOnce = 250;

export function planDaemonSet(observed: ObservedDaemonSet): readonly PodAction[] {
  const { set, nodes, waitUntilMilliseconds, nowMilliseconds } = observed;
  if (set === null || set.metadata.deletionTimestamp !== undefined) return [];
  const pods = claimOwned(set, resources.pods, observed.pods);
  const owned = claimOwned(set, resources.controllerRevisions, observed.revisions);
  const revisions = findRevisions(set, owned.owned);
  const writes = [...pods.writes, ...owned.writes, ...planRevision(set, revisions)];
  const claimed = writes.map((write) => ({ kind: 'write', owner: set, write }) as const);
  // The pods need the hash of the revision. If this plan only creates the revision, the pods wait for the
  // next plan.
  if (revisions.current === null) return claimed;
  const { spec = { selector: {}, template: {} } } = set;
  const hash = hashOf(revisions.current);
  const daemon = daemonSpec(spec.template);
  const fits = new Map(nodes.map((node) => [node.metadata.name ?? '', fitOf(daemon, node)]));
  const facts: DaemonFacts = { spec, hash, fits, pods: pods.owned, waitUntilMilliseconds, nowMilliseconds };
  const { create, remove } = planDaemonPods(facts);
  const created = create.slice(0, maxPodsAtOnce).map((name) => daemonPod(set, name, hash));
  const hashes = new Set(pods.owned.map(({ metadata }) => metadata.labels?.[revisionLabel] ?? ''));
  return [
    ...claimed,
    ...planStatus(set, facts),
    ...planOldRevisions(set, revisions, hashes).map(
      (write) => ({ kind: 'write', owner: set, write }) as const,
    ),
    ...(remove.length === 0
      ? []
      : [{ kind: 'delete pods', owner: set, pods: remove.slice(0, maxPodsAtOnce) } as const]),
    ...(created.length === 0 ? [] : [{ kind: 'create pods', owner: set, pods: created } as const]),
  ];
}

function planStatus(set: ObjectLike<DaemonSet>, facts: DaemonFacts): readonly PodAction[] {
  const status = { ...set.status, ...statusOf(set, facts) };
  if (isSameStatus(status, set.status)) return [];
  const object = { ...set, status };
  const write = { kind: 'update', of: resources.daemonSets, object, subresource: 'status' } as const;
  return [{ kind: 'write', owner: set, write }];
}

function statusOf(
  set: ObjectLike<DaemonSet>,
  { fits, pods, hash, spec, nowMilliseconds }: DaemonFacts,
): DaemonSetStatus {
  const byNode = podsByNode(pods);
  const wanted = [...fits].filter(([, fit]) => fit === 'run').map(([name]) => name);
  const placed = wanted.flatMap((name) => byNode.get(name)?.slice(0, 1) ?? []);
  const others = [...fits].filter(([name, fit]) => fit !== 'run' && byNode.has(name));
  const available = placed.filter(
    (pod) => availableInMilliseconds(pod, spec.minReadySeconds ?? 0, nowMilliseconds) === 0,
  ).length;
  return {
    desiredNumberScheduled: wanted.length,
    currentNumberScheduled: placed.length,
    numberMisscheduled: others.length,
    numberReady: placed.filter(isReady).length,
    numberAvailable: available,
    numberUnavailable: wanted.length - available,
    updatedNumberScheduled: placed.filter((pod) => isUpdated(pod, hash)).length,
    observedGeneration: set.metadata?.generation,
  };
}
