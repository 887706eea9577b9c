/**
 * Finds the victims: the pods to preempt so that a pod with a higher priority fits on a node. Chooses as few
 * victims as possible, and respects disruption budgets where possible. (pkg/scheduler/framework/preemption)
 */
import type { ApiObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import type { PodDisruptionBudget } from '../../api/schemas/generated/types/api-policy-v1.ts';
import { selects } from '../../apiserver/kinds/meta/selection.ts';
import { compareRanks } from '../../controllers/replica-sets/rank-pods.ts';
import { fitsOn } from '../choose-node.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { PodFacts } from '../cluster/pod-facts.ts';
import type { Profile } from '../profiles/read-profiles.ts';

export interface Victims {
  readonly nodeName: string;
  readonly pods: readonly PodFacts[];
}

export interface VictimsOptions {
  /** This module temporarily removes pods from the state while it compares nodes. */
  readonly state: ClusterState;
  /** The profile of the pod that needs room. */
  readonly profile: Profile;
  /** The disruption budgets in a namespace. */
  readonly budgetsIn: (namespace: string) => readonly ObjectLike<PodDisruptionBudget>[];
  /** When the pod started, in milliseconds since 1970. */
  readonly startedMilliseconds: (pod: PodFacts) => number;
}

/**
 * At most this many nodes are compared, because each comparison is slow, and the first nodes usually include
 * a good one.
 */
const maxNodes = 100;

interface Candidate extends Victims {
  /** The node with the lowest rank is chosen. Ranks are compared element by element. */
  readonly rank: readonly number[];
}

/**
 * @param nodeNames the nodes on which the pod may fit when others are removed
 * @returns null if removing pods with a lower priority does not help
 */
export function findVictims(
  pod: PodFacts,
  nodeNames: readonly string[],
  options: VictimsOptions,
): Victims | null {
  const lower = options.state.podsBelow(pod.priority);
  const candidates = nodeNames
    .filter((name) => lower.has(name))
    .slice(0, maxNodes)
    .flatMap((name) => victimsOn(pod, name, lower.get(name) ?? [], options) ?? []);
  return candidates.toSorted((a, b) => compareRanks(a.rank, b.rank))[0] ?? null;
}

function victimsOn(
  pod: PodFacts,
  nodeName: string,
  lower: readonly PodFacts[],
  options: VictimsOptions,
): Candidate | null {
  const { state, profile, startedMilliseconds } = options;
  const byImportance = lower.toSorted(
    (a, b) =>
      b.priority - a.priority || startedMilliseconds(a) - startedMilliseconds(b) || (a.uid < b.uid ? -1 : 1),
  );
  try {
    for (const { uid } of byImportance) state.removePod(uid);
    if (!fitsOn(pod, nodeName, state.snapshot, profile)) return null;
    const protectedPods = new Set(beyondBudgets(byImportance, options));
    const isProtected = (one: PodFacts): boolean => protectedPods.has(one);
    const victims = [
      ...byImportance.filter(isProtected),
      ...byImportance.filter((one) => !isProtected(one)),
    ].filter((one) => {
      state.putPod(one, nodeName);
      if (fitsOn(pod, nodeName, state.snapshot, profile)) return false;
      state.removePod(one.uid);
      return true;
    });
    return { nodeName, pods: victims, rank: rankOf(victims, protectedPods, startedMilliseconds) };
  } finally {
    for (const one of byImportance) state.putPod(one, nodeName);
  }
}

/**
 * Returns the pods whose removal would violate a disruption budget. Assumes that the pods are removed in the
 * order of the list.
 */
function beyondBudgets(pods: readonly PodFacts[], { budgetsIn }: VictimsOptions): readonly PodFacts[] {
  const left = new Map<ApiObject, number>();
  return pods.filter(({ namespace, name, labels }) => {
    let isBeyond = false;
    for (const budget of budgetsIn(namespace)) {
      const { selector } = budget.spec ?? {};
      const isCovered = selector !== undefined && selects(selector, labels) === true;
      // If the pod is in `disruptedPods`, it was already evicted, and the budget has counted it.
      if (!isCovered || Object.hasOwn(budget.status?.disruptedPods ?? {}, name)) continue;
      const allowed = (left.get(budget) ?? budget.status?.disruptionsAllowed ?? 0) - 1;
      left.set(budget, allowed);
      isBeyond ||= allowed < 0;
    }
    return isBeyond;
  });
}

function rankOf(
  victims: readonly PodFacts[],
  protectedPods: ReadonlySet<PodFacts>,
  startedMilliseconds: (pod: PodFacts) => number,
): readonly number[] {
  const highest = Math.max(...victims.map(({ priority }) => priority));
  const important = victims.filter(({ priority }) => priority === highest);
  return [
    victims.filter((one) => protectedPods.has(one)).length,
    highest,
    // Priorities may be negative. Adding 2^31 makes each term positive, so that more victims give a higher
    // sum.
    victims.reduce((sum, { priority }) => sum + priority + 2 ** 31, 0),
    victims.length,
    // Prefer to remove pods that have started recently.
    -Math.min(...important.map(startedMilliseconds)),
  ];
}

export function startOf(pod: PodObject | null): number {
  return pod === null ? 0 : Date.parse(pod.status?.startTime ?? '') || 0;
}
