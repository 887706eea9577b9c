/** Decides whether and when an ended container restarts. (pkg/kubelet/container) Pure. */

import { backoff } from '../../../base/backoff.ts';
import { containerRulesOf, longRunMilliseconds } from '../../api/docker-rules.ts';
import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { allContainersOf, type ObservedContainer, roleOf } from './observed.ts';

/** In milliseconds. If a container runs for `longRun`, its back-off is reset. */
const kubeletPauses = { first: 10_000, max: 300_000, longRun: 600_000 };
const dockerPauses = { first: 200, max: 60_000, longRun: longRunMilliseconds };

export function mayRestart(pod: Pod, run: ObservedContainer): boolean {
  const { name, exitCode, mustRestart = false } = run;
  if (run.isFinished) return false;
  if (ruleFor(pod, run) !== undefined) return true;
  const policy = restartPolicyOf(pod, name);
  return mustRestart || policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
}

/** Returns the action of the container's first restart rule that matches the exit code. */
export function ruleFor(pod: Pod, { name, exitCode }: ObservedContainer): string | undefined {
  return declaredAs(pod, name)?.restartPolicyRules?.find(
    ({ exitCodes }) => (exitCodes?.values ?? []).includes(exitCode) === (exitCodes?.operator === 'In'),
  )?.action;
}

function declaredAs(pod: Pod, name: string): Container | undefined {
  return allContainersOf(pod).find((one) => one.name === name);
}

/** Returns the restart policy that applies to one container of the pod. */
export function restartPolicyOf(pod: Pod, name: string): string {
  const policy = declaredAs(pod, name)?.restartPolicy ?? pod.spec?.restartPolicy ?? 'Always';
  const ofInit = policy === 'Never' ? 'Never' : 'OnFailure';
  return { main: policy, init: ofInit, sidecar: 'Always', ephemeral: 'Never' }[roleOf(pod, name)];
}

/**
 * Returns the `shortRuns` value for the next run of an ended container: the number of consecutive short runs
 * before it. Runs of another image do not count.
 */
export function shortRunsBefore(pod: Pod, ended: ObservedContainer): number {
  const { image = '' } = declaredAs(pod, ended.name) ?? {};
  return ended.ranMilliseconds >= pausesOf(pod, ended.name).longRun || ended.wantedImage !== image
    ? 0
    : ended.shortRuns + 1;
}

/** Returns the pause before an ended container may restart, in milliseconds. */
export function backOffAfter(pod: Pod, ended: ObservedContainer): number {
  return backOffOf(shortRunsBefore(pod, ended), pausesOf(pod, ended.name));
}

export function backOffLeft(pod: Pod, ended: ObservedContainer): number {
  return Math.max(0, backOffAfter(pod, ended) - ended.endedForMilliseconds);
}

/** Returns the pause after the given number of consecutive short runs. The first restart is immediate. */
export function backOffOf(shortRuns: number, pauses = kubeletPauses): number {
  return shortRuns <= 1 ? 0 : backoff(shortRuns - 2, pauses);
}

function pausesOf(pod: Pod, name: string): typeof kubeletPauses {
  return containerRulesOf(pod, name) === undefined ? kubeletPauses : dockerPauses;
}
