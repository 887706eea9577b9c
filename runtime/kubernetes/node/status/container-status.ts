/** Creates the status of a container for the API. (pkg/kubelet: convertToAPIContainerStatuses) Pure. */

import { timeOf } from '../../../base/clock.ts';
import { hasEndedByDesign } from '../../api/docker-rules.ts';
import type {
  Container,
  ContainerState,
  ContainerStatus,
  VolumeMount,
  VolumeMountStatus,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import { isAskedToRestart, isStopped, stoppedReason } from '../../api/service-commands.ts';
import { hasStarted, lastRun, type ObservedContainer, type ObservedPod, roleOf } from '../plan/observed.ts';
import { isFinal, isInitialized, isOver, reportedPhase } from '../plan/phase.ts';
import { backOffAfter, backOffLeft, mayRestart } from '../plan/restarts.ts';

export function containerStatus(seen: ObservedPod, container: Container): ContainerStatus {
  const run = lastRun(seen.containers, container.name);
  const role = roleOf(seen.pod, container.name);
  const started = run?.state === 'running' && hasStarted(seen, run);
  const isServing = started && (seen.probes.get(run.id)?.ready ?? true);
  const hasSucceeded = run?.state === 'exited' && run.exitCode === 0;
  const states = { name: container.name, ...statesOf(seen, container, run) };
  const isBetweenTurns =
    run?.state !== 'running' &&
    !run?.mustRestart &&
    seen.sandboxes.some(({ id, isReady }) => isReady && id === run?.sandboxId) &&
    container.readinessProbe === undefined &&
    !seen.problems.has(container.name) &&
    hasEndedByDesign(seen.pod, states);
  const isResting = !isOver(seen) && (run?.isFinished === true || isBetweenTurns);
  return {
    ...states,
    ready: { main: isServing || isResting, sidecar: isServing, init: hasSucceeded, ephemeral: false }[role],
    restartCount: run?.restarts ?? 0,
    image: run?.image || (container.image ?? ''),
    imageID: run?.imageId ?? '',
    containerID: run === null ? undefined : `containerd://${run.id}`,
    started: role === 'ephemeral' ? undefined : started,
    ...(seen.sizing &&
      role !== 'ephemeral' && {
        allocatedResources: seen.sizing.allocated.containers.get(container.name)?.requests,
        resources: seen.sizing.applied.containers.get(container.name),
      }),
    volumeMounts: container.volumeMounts?.length ? container.volumeMounts.map(mountStatus) : undefined,
  };
}

function mountStatus({
  name,
  mountPath,
  readOnly,
  recursiveReadOnly = 'Disabled',
}: VolumeMount): VolumeMountStatus {
  if (readOnly !== true) return { name, mountPath };
  return {
    name,
    mountPath,
    readOnly,
    recursiveReadOnly: recursiveReadOnly === 'Disabled' ? 'Disabled' : 'Enabled',
  };
}

function statesOf(
  seen: ObservedPod,
  container: Container,
  run: ObservedContainer | null,
): Pick<ContainerStatus, 'state' | 'lastState'> {
  const problem = seen.problems.get(container.name);
  const previous = run === null ? null : previousRun(seen, run);
  const lastState = previous === null ? {} : { terminated: terminated(previous) };
  if (run === null || run.state === 'created') {
    if (isFinal(reportedPhase(seen)) && wasDue(seen, container)) return { state: unseenEnd, lastState };
    return { state: waiting(seen, container), lastState };
  }
  if (run.state === 'running') return { state: { running: { startedAt: timeOf(run.startedMs) } }, lastState };
  const willRestart = !isOver(seen) && mayRestart(seen.pod, run);
  if (willRestart && (problem !== undefined || isStopped(seen.pod) || isAskedToRestart(seen.pod, run.id)))
    return {
      state: waiting(seen, container),
      lastState: { terminated: terminated(run) },
    };
  if (willRestart && backOffLeft(seen.pod, run) > 0) {
    const seconds = backOffAfter(seen.pod, run) / 1000;
    const { name = '', namespace = '', uid = '' } = seen.pod.metadata ?? {};
    return {
      state: {
        waiting: {
          reason: 'CrashLoopBackOff',
          message: `back-off ${durationOf(seconds)} restarting failed container=${container.name} pod=${name}_${namespace}(${uid})`,
        },
      },
      lastState: { terminated: terminated(run) },
    };
  }
  // If the policy alone would not restart the container, the API takes its end for final, and would refuse
  // every later status. So never report that end as the current state.
  if (willRestart && !mayRestart(seen.pod, { ...run, mustRestart: false }))
    return { state: waiting(seen, container), lastState: { terminated: terminated(run) } };
  return { state: { terminated: terminated(run) }, lastState };
}

const unseenEnd: ContainerState = {
  terminated: {
    exitCode: 137,
    reason: 'ContainerStatusUnknown',
    message: 'The container could not be located when the pod was terminated',
  },
};

/**
 * Returns whether the pod came far enough to start this container. In a finished pod, such a container counts
 * as ended. The containers behind an unfinished init container keep waiting.
 */
function wasDue(seen: ObservedPod, { name }: Container): boolean {
  return roleOf(seen.pod, name) === 'main'
    ? isInitialized(seen)
    : seen.pod.spec?.initContainers?.[0]?.name === name;
}

/** Problems of the sandbox and of volumes have no reason of their own. Only the message tells them. */
function waiting({ pod, problems }: ObservedPod, { name }: Container): ContainerState {
  if (isStopped(pod)) return { waiting: { reason: stoppedReason, message: 'it waits for "trivet start"' } };
  const own = problems.get(name);
  const usual = (pod.spec?.initContainers ?? []).length > 0 ? 'PodInitializing' : 'ContainerCreating';
  const reason = own === undefined || own.reason === 'FailedMount' ? usual : own.reason;
  return { waiting: { reason, message: (own ?? problems.get(''))?.message } };
}

function previousRun(
  { containers }: ObservedPod,
  { name, restarts }: ObservedContainer,
): ObservedContainer | null {
  return lastRun(
    containers.filter((one) => one.restarts < restarts && one.state === 'exited'),
    name,
  );
}

function terminated(run: ObservedContainer): NonNullable<ContainerState['terminated']> {
  const { exitCode, reason, message, startedMs, finishedMs, id } = run;
  return {
    exitCode,
    reason: reason || (exitCode === 0 ? 'Completed' : 'Error'),
    message: message || undefined,
    startedAt: startedMs === 0 ? undefined : timeOf(startedMs),
    finishedAt: finishedMs === 0 ? undefined : timeOf(finishedMs),
    containerID: `containerd://${id}`,
  };
}

/** Writes seconds as Go does: `10s`, `1m20s`, `5m0s`. */
function durationOf(seconds: number): string {
  return seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`;
}
