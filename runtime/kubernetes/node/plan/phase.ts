/** Derives the phase of a pod from the states of its containers. (pkg/kubelet: getPhase) Pure. */
import type { Container, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import {
  hasStarted,
  isSidecar,
  lastRun,
  newestSandbox,
  type ObservedContainer,
  type ObservedPod,
} from './observed.ts';
import { mayRestart } from './restarts.ts';

export type Phase = 'Pending' | 'Running' | 'Succeeded' | 'Failed';

/** Returns whether the pod must end: it was deleted, its containers are finished, or the node ends it. */
export function isOver(seen: ObservedPod): boolean {
  const isDeleted = seen.pod.metadata?.deletionTimestamp !== undefined;
  return isDeleted || seen.end !== null || isFinal(phaseOf(seen));
}

export function isFinal(phase: string | undefined): boolean {
  return phase === 'Succeeded' || phase === 'Failed';
}

/**
 * Returns the phase for the API. A pod is not finished while a sidecar still ends, because the scheduler and
 * controllers would take its resources as free.
 */
export function reportedPhase(seen: ObservedPod): Phase {
  const phase = phaseOf(seen);
  const isEnding = isFinal(phase) && seen.containers.some(({ state }) => state === 'running');
  return isEnding ? ((seen.pod.status?.phase as Phase | undefined) ?? 'Pending') : phase;
}

export function phaseOf(seen: ObservedPod): Phase {
  const { pod, end } = seen;
  // A final phase never changes.
  if (isFinal(pod.status?.phase)) return pod.status?.phase as Phase;
  // A controller replaces a failed pod at once, so report `Failed` only after the pod has stopped. If the
  // node ends a pod, the pod counts as failed even if its containers exited with code 0.
  if (end !== null)
    return hasStopped(seen) ? 'Failed' : ((pod.status?.phase as Phase | undefined) ?? 'Pending');
  const spec = pod.spec ?? { containers: [] };
  const policy = spec.restartPolicy ?? 'Always';
  if (hasFailedInit(seen, spec)) return 'Failed';
  const runs = spec.containers.map(({ name }) => lastRun(seen.containers, name));
  const started = runs.filter(
    (run) => run !== null && run.state !== 'created',
  ) as readonly ObservedContainer[];
  const isComplete = started.length === runs.length;
  const ended = started.filter(({ state }) => state === 'exited');
  const hasSucceeded = ended.every(({ exitCode, mustRestart }) => exitCode === 0 && mustRestart !== true);
  const result = isComplete && hasSucceeded ? 'Succeeded' : 'Failed';
  if (hasStopped(seen)) {
    if (pod.metadata?.deletionTimestamp !== undefined) return result;
    // The pod has lost its sandbox, for example in a power failure. If its policy forbids a restart, the pod
    // is finished, even if some containers have never started.
    const restartsByOwnRule = ended.some((run) => mayRestart(pod, { ...run, mustRestart: false }));
    if (policy === 'Never' && started.length > 0 && !restartsByOwnRule) return result;
  }
  if (!isComplete) return 'Pending';
  // A finished service keeps its pod, because a controller would replace a pod that has ended.
  const isRunning =
    ended.length < started.length || ended.some((run) => run.isFinished || mayRestart(pod, run));
  return isRunning ? 'Running' : result;
}

/** Returns whether all sandboxes and containers of the pod have stopped. */
function hasStopped({ sandboxes, containers }: ObservedPod): boolean {
  return !sandboxes.some(({ isReady }) => isReady) && !containers.some(({ state }) => state === 'running');
}

/**
 * Returns whether an init container has failed, and the restart policy forbids a restart. The pod then fails
 * too.
 */
function hasFailedInit(seen: ObservedPod, spec: PodSpec): boolean {
  return ordinaryInits(spec).some(({ name }) => {
    const run = lastRun(seen.containers, name);
    return run?.state === 'exited' && run.exitCode !== 0 && !mayRestart(seen.pod, run);
  });
}

/** Returns the init containers that are not sidecars. */
function ordinaryInits({ initContainers = [] }: PodSpec): readonly Container[] {
  return initContainers.filter((one) => !isSidecar(one));
}

/** Returns whether the pod's init containers have succeeded, and its sidecars have started. */
export function isInitialized(seen: ObservedPod): boolean {
  const spec = seen.pod.spec ?? { containers: [] };
  if (spec.containers.some(({ name }) => lastRun(seen.containers, name) !== null)) return true;
  return (spec.initContainers ?? []).every((container) => isInitDone(seen, container));
}

/** Returns whether an init container has succeeded in the newest sandbox, or a sidecar has started there. */
export function isInitDone(seen: ObservedPod, container: Container): boolean {
  const run = lastRun(seen.containers, container.name);
  if (run === null || run.isSuperseded || run.sandboxId !== newestSandbox(seen)?.id) return false;
  if (isSidecar(container)) return run.state === 'running' && hasStarted(seen, run);
  return run.state === 'exited' && run.exitCode === 0;
}
