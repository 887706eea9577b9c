/**
 * Applies `podFailurePolicy`: finds the rule for a failed pod. (pkg/controller/job/pod_failure_policy.go)
 * Pure.
 */
import type { PodObject } from '../../api/objects/object-bytes.ts';
import type {
  JobSpec,
  PodFailurePolicyOnExitCodesRequirement,
  PodFailurePolicyOnPodConditionsPattern,
  PodFailurePolicyRule,
} from '../../api/schemas/generated/types/api-batch-v1.ts';
import type { ContainerStatus, PodCondition } from '../../api/schemas/generated/types/api-core-v1.ts';

export interface FailureVerdict {
  readonly action: 'Count' | 'FailIndex' | 'FailJob' | 'Ignore';
  /** The reason for the job's condition, if the action is `FailJob`. */
  readonly message: string;
}

/**
 * Decides whether and how the failure of a pod counts. The first rule that matches decides. If no rule
 * matches, the failure counts as usual.
 */
export function decideFailure(pod: PodObject, { podFailurePolicy }: Partial<JobSpec>): FailureVerdict {
  for (const [index, rule] of (podFailurePolicy?.rules ?? []).entries()) {
    const what = matchRule(pod, rule);
    if (what === null) continue;
    const message = `${what} matching ${rule.action} rule at index ${index}`;
    return { action: rule.action as FailureVerdict['action'], message };
  }
  return { action: 'Count', message: '' };
}

/** Returns the words that describe the match; null if the rule does not match. */
function matchRule(pod: PodObject, { onExitCodes, onPodConditions }: PodFailurePolicyRule): string | null {
  const { namespace = '', name = '' } = pod.metadata;
  if (onExitCodes) {
    const container = findByExitCode(pod, onExitCodes);
    if (container === undefined) return null;
    const code = container.state?.terminated?.exitCode;
    return `Container ${container.name} for pod ${namespace}/${name} failed with exit code ${code}`;
  }
  const condition = findCondition(pod, onPodConditions ?? []);
  return condition === undefined ? null : `Pod ${namespace}/${name} has condition ${condition.type}`;
}

function findByExitCode(
  pod: PodObject,
  { containerName, operator, values }: PodFailurePolicyOnExitCodesRequirement,
): ContainerStatus | undefined {
  const statuses = [...(pod.status?.containerStatuses ?? []), ...(pod.status?.initContainerStatuses ?? [])];
  return statuses.find(({ name, state }) => {
    const code = state?.terminated?.exitCode ?? 0;
    // Containers that succeeded never match.
    if (code === 0 || ((containerName ?? null) !== null && name !== containerName)) return false;
    return (values ?? []).includes(code) === (operator === 'In');
  });
}

function findCondition(
  pod: PodObject,
  patterns: readonly PodFailurePolicyOnPodConditionsPattern[],
): PodCondition | undefined {
  const conditions = pod.status?.conditions ?? [];
  return conditions.find(({ type, status }) =>
    patterns.some((pattern) => pattern.type === type && pattern.status === status),
  );
}
