/**
 * Keeps one pod of a DaemonSet on each node that fits, and writes the DaemonSet's status.
 * (pkg/controller/daemon) Pure.
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { DaemonSet, DaemonSetStatus } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { claimOwned } from '../../client/machinery/ownership.ts';
import { isReady } from '../../client/machinery/pod-state.ts';
import { resources } from '../../client/object-ref.ts';
import { statusChange } from '../../client/writes.ts';
import { type PodAction, podActions, writeActions } from '../workloads/make-pods.ts';
import {
  findRevisions,
  hashOf,
  planOldRevisions,
  planRevision,
  revisionLabel,
} from '../workloads/revisions.ts';
import { daemonPod, daemonSpec } from './daemon-pod.ts';
import { fitOf } from './node-fit.ts';
import { type DaemonFacts, isAvailable, isUpdated, planDaemonPods, podsByNode } from './plan-pods.ts';

export interface ObservedDaemonSet {
  readonly set: ObjectLike<DaemonSet>;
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
  if (isDeleted(set)) return [];
  const pods = claimOwned(set, resources.pods, observed.pods);
  const owned = claimOwned(set, resources.controllerRevisions, observed.revisions);
  const revisions = findRevisions(set, owned.owned);
  const writes = [...pods.writes, ...owned.writes, ...planRevision(set, revisions)];
  // The pods need the hash of the revision. If this plan only creates the revision, the pods wait for the
  // next plan.
  if (revisions.current === null) return writeActions(set, writes);
  const { spec = { selector: {}, template: {} } } = set;
  const hash = hashOf(revisions.current);
  const daemon = daemonSpec(spec.template);
  const fits = new Map(nodes.map((node) => [node.metadata.name ?? '', fitOf(daemon, node)]));
  const facts: DaemonFacts = { spec, hash, fits, pods: pods.owned, waitUntilMilliseconds, nowMilliseconds };
  const { create, remove } = planDaemonPods(facts);
  const created = create.slice(0, maxPodsAtOnce).map((name) => daemonPod(set, name, hash));
  const hashes = new Set(pods.owned.map(({ metadata }) => metadata.labels?.[revisionLabel] ?? ''));
  const status = statusChange(resources.daemonSets, set, { ...set.status, ...statusOf(set, facts) });
  return [
    ...writeActions(set, [...writes, ...status, ...planOldRevisions(set, revisions, hashes)]),
    ...podActions('delete pods', set, remove.slice(0, maxPodsAtOnce)),
    ...podActions('create pods', set, created),
  ];
}

function statusOf(set: ObjectLike<DaemonSet>, facts: DaemonFacts): DaemonSetStatus {
  const { fits, pods, hash } = facts;
  const byNode = podsByNode(pods);
  const wanted = [...fits].filter(([, fit]) => fit === 'run').map(([name]) => name);
  const placed = wanted.flatMap((name) => byNode.get(name)?.slice(0, 1) ?? []);
  const others = [...fits].filter(([name, fit]) => fit !== 'run' && byNode.has(name));
  const available = placed.filter((pod) => isAvailable(facts, pod)).length;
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
