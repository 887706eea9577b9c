/**
 * Finds the rules of a pod security level that a pod violates.
 * (k8s.io/pod-security-admission/policy/registry.go) Pure.
 */
import { baselineChecks } from './baseline-checks.ts';
import type { CheckedPod, Violation } from './checks.ts';
import type { LevelVersion } from './levels.ts';
import { restrictedChecks } from './restricted-checks.ts';

export const baseline: LevelVersion = { level: 'baseline', version: Number.POSITIVE_INFINITY };

/** The violations in the same order as in Kubernetes. */
export function violationsOf(pod: CheckedPod, { level, version }: LevelVersion): readonly Violation[] {
  if (level === 'privileged') return [];
  const kept = baselineChecks.filter(
    ({ replacedSince }) => replacedSince === undefined || version < replacedSince,
  );
  const checks = level === 'baseline' ? baselineChecks : [...kept, ...restrictedChecks];
  return checks.filter(({ since }) => since <= version).flatMap(({ check }) => check(pod, version) ?? []);
}

/** The violations by which a process in the pod could reach its machine. A host port gives no such access. */
export function hostAccessOf(pod: CheckedPod): readonly Violation[] {
  return violationsOf(pod, baseline).filter(({ reason }) => reason !== 'hostPort');
}

/** Formats the violations of one pod with their details. */
export function inDetail(violations: readonly Violation[]): string {
  return violations.map(({ reason, detail }) => `${reason} (${detail})`).join(', ');
}

/** Formats violations without their details, for messages about many pods. */
export function inShort(violations: readonly Violation[]): string {
  return violations.map(({ reason }) => reason).join(', ');
}
