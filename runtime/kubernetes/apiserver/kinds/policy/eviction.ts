/**
 * Decides whether a pod may be evicted. The pod's disruption budget must allow a disruption. The eviction
 * lowers the number of allowed disruptions by one. (pkg/registry/core/pod/storage/eviction.go) Pure: the
 * caller stores the budget before it deletes the pod.
 */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { hasCondition } from '../../../api/objects/object-state.ts';
import { isSet } from '../../../api/objects/read-path.ts';
import type { Pod } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { PodDisruptionBudget } from '../../../api/schemas/generated/types/api-policy-v1.ts';
import type { Condition } from '../../../api/schemas/generated/types/meta-v1.ts';
import { ApiError, forbidden } from '../../../api/status.ts';
import { selects } from '../meta/selection.ts';

/**
 * `disruptedPods` lists the evicted pods that the controller of the budget has not seen yet. Evictions are
 * refused while the list is longer than this.
 */
const maxDisruptedPods = 2000;
const retryAfterSeconds = 10;
const words = "Cannot evict pod as it would violate the pod's disruption budget.";

export interface EvictionAllowed {
  readonly kind: 'allow';
  /**
   * The budget with its new status, which must be stored before the pod is deleted; null if no budget
   * changes. If storing it fails with a conflict, the caller must call `evictPod` again with the current
   * budget.
   */
  readonly budget: ApiObject | null;
  /**
   * If true, delete the pod only if it has not changed since this decision, because it may have become ready.
   */
  readonly keepsVersion: boolean;
}

/** Returns the budgets that select a pod. */
export function budgetsOf(pod: ApiObject, budgets: readonly ApiObject[]): readonly ApiObject[] {
  const { namespace, labels } = pod.metadata;
  return budgets.filter(
    (budget) =>
      budget.metadata.namespace === namespace &&
      selects((budget as PodDisruptionBudget).spec?.selector, labels) === true,
  );
}

/**
 * @param matching the budgets that `budgetsOf` returns for the pod
 * @param now the time, in the form of `metadata.creationTimestamp`
 */
export function evictPod(
  pod: ApiObject,
  matching: readonly ApiObject[],
  now: string,
): EvictionAllowed | ApiError {
  const { metadata, status } = pod as Pod;
  const isOver =
    status?.phase === 'Succeeded' || status?.phase === 'Failed' || isSet(metadata?.deletionTimestamp);
  if (isOver) return { kind: 'allow', budget: null, keepsVersion: false };
  if (status?.phase === 'Pending') return { kind: 'allow', budget: null, keepsVersion: true };
  const [budget, ...others] = matching;
  if (budget === undefined) return { kind: 'allow', budget: null, keepsVersion: false };
  if (others.length > 0) {
    const many =
      'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.';
    return new ApiError('InternalError', many);
  }
  // A budget counts only healthy pods, so the eviction of an unhealthy one does not change it.
  if (!hasCondition(pod as Pod, 'Ready') && isUncounted(budget as PodDisruptionBudget)) {
    return { kind: 'allow', budget: null, keepsVersion: true };
  }
  return takeDisruption(budget, String(metadata?.name ?? ''), now);
}

/**
 * Adds a condition with the reason of the eviction. The caller stores the returned pod, and then deletes it.
 */
export function withEvictionCondition(pod: ApiObject, now: string): ApiObject {
  const { status } = pod as Pod;
  const conditions = status?.conditions ?? [];
  const type = 'DisruptionTarget';
  const before = conditions.find((condition) => condition.type === type);
  const lastTransitionTime = before?.status === 'True' ? (before.lastTransitionTime ?? now) : now;
  const about = { reason: 'EvictionByEvictionAPI', message: 'Eviction API: evicting' };
  const condition = { ...before, type, status: 'True', lastTransitionTime, ...about };
  const others = conditions.filter((one) => one !== before);
  return { ...pod, status: { ...status, conditions: [...others, condition] } };
}

function isUncounted({ spec, status }: PodDisruptionBudget): boolean {
  if (spec?.unhealthyPodEvictionPolicy === 'AlwaysAllow') return true;
  const { currentHealthy = 0, desiredHealthy = 0 } = status ?? {};
  return currentHealthy >= desiredHealthy && desiredHealthy > 0;
}

function takeDisruption(budget: ApiObject, podName: string, now: string): EvictionAllowed | ApiError {
  const { metadata, status } = budget as PodDisruptionBudget;
  const name = metadata?.name ?? '';
  const { disruptionsAllowed = 0, disruptedPods = {}, currentHealthy = 0, desiredHealthy = 0 } = status ?? {};
  if (Number(status?.observedGeneration ?? 0) < Number(metadata?.generation ?? 0)) {
    return refuse(`The disruption budget ${name} is still being processed by the server.`, retryAfterSeconds);
  }
  const about = { group: 'policy', resource: 'poddisruptionbudget' };
  if (disruptionsAllowed < 0) return forbidden(about, name, 'pdb disruptions allowed is negative');
  if (Object.keys(disruptedPods).length > maxDisruptedPods) {
    const many = 'DisruptedPods map too big - too many evictions not confirmed by PDB controller';
    return forbidden(about, name, many);
  }
  if (disruptionsAllowed === 0) {
    const healthy = `needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`;
    return refuse(`The disruption budget ${name} ${healthy}`, null);
  }
  const taken = {
    ...status,
    disruptedPods: { ...disruptedPods, [podName]: now },
    disruptionsAllowed: disruptionsAllowed - 1,
    ...(disruptionsAllowed === 1
      ? { conditions: withInsufficientPods(budget as PodDisruptionBudget, now) }
      : {}),
  };
  return { kind: 'allow', budget: { ...budget, status: taken }, keepsVersion: false };
}

function withInsufficientPods({ status }: PodDisruptionBudget, now: string): readonly Condition[] {
  const type = 'DisruptionAllowed';
  const conditions = status?.conditions ?? [];
  const before = conditions.find((condition) => condition.type === type);
  const condition: Condition = {
    type,
    status: 'False',
    reason: 'InsufficientPods',
    message: '',
    ...(isSet(status?.observedGeneration) ? { observedGeneration: status!.observedGeneration! } : {}),
    lastTransitionTime: before?.status === 'False' ? before.lastTransitionTime : now,
  };
  return before === undefined
    ? [...conditions, condition]
    : conditions.map((one) => (one === before ? condition : one));
}

function refuse(message: string, retry: number | null): ApiError {
  return new ApiError('TooManyRequests', words, {
    causes: [{ reason: 'DisruptionBudget', message }],
    ...(retry === null ? {} : { retryAfterSeconds: retry }),
  });
}
