/** Creates the status of a container for the API. (pkg/kubelet: convertToAPIContainerStatuses) Pure. */
import type {
  Container,
  ContainerState,
  ContainerStatus,
} from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import { timeOf } from '../../controllers/machinery/clock.ts';
import { hasStarted, lastRun, type ObservedContainer, type ObservedPod } from '../plan/observed.ts';
import { isOver } from '../plan/phase.ts';
import { backOffLeft, backOffOf, mayRestart, shortRunsBefore } from '../plan/restarts.ts';

export interface ContainerPlace {
  readonly isInit: boolean;
  /** The reason in the status while the container waits for its first start. */
  readonly waitingFor: 'ContainerCreating' | 'PodInitializing';
}

export function containerStatus(
  seen: ObservedPod,
  container: Container,
  { isInit, waitingFor }: ContainerPlace,
): ContainerStatus {
  const run = lastRun(seen.containers, container.name);
  const probes = run === null ? undefined : seen.probes.get(run.id);
  const started = run?.state === 'running' && hasStarted(seen, run);
  const isEndedInit = isInit && run?.state === 'exited' && run.exitCode === 0;
  return {
    name: container.name,
    ...statesOf(seen, container, run, waitingFor),
    ready: isEndedInit || (started && (probes?.ready ?? true)),
    restartCount: run?.restarts ?? 0,
    image: run?.image || (container.image ?? ''),
    imageID: run?.imageId ?? '',
    containerID: run === null ? undefined : `containerd://${run.id}`,
    started,
  };
}

function statesOf(
  seen: ObservedPod,
  container: Container,
  run: ObservedContainer | null,
  waitingFor: string,
): Pick<ContainerStatus, 'state' | 'lastState'> {
  const problem = seen.problems.get(container.name);
  const previous = run === null ? null : previousRun(seen, run);
  const lastState = previous === null ? {} : { terminated: terminated(previous) };
  if (run === null || run.state === 'created') {
    const { reason = waitingFor, message } = problem ?? {};
    // If the pod is ending, this container will not start any more, and its exit code is unknown.
    if (isOver(seen) && problem === undefined) return { state: unseenEnd, lastState };
    return { state: { waiting: { reason, message } }, lastState };
  }
  if (run.state === 'running') return { state: { running: { startedAt: timeOf(run.startedMs) } }, lastState };
  const willRestart = !isOver(seen) && mayRestart(policyOf(seen, container), run);
  if (willRestart && problem !== undefined)
    return {
      state: { waiting: { reason: problem.reason, message: problem.message } },
      lastState: { terminated: terminated(run) },
    };
  if (willRestart && backOffLeft(run) > 0) {
    const seconds = backOffOf(shortRunsBefore(run)) / 1000;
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
  return { state: { terminated: terminated(run) }, lastState };
}

const unseenEnd: ContainerState = {
  terminated: {
    exitCode: 137,
    reason: 'ContainerStatusUnknown',
    message: 'The container could not be located when the pod was terminated',
  },
};

function policyOf({ pod }: ObservedPod, container: Container): string {
  return container.restartPolicy ?? pod.spec?.restartPolicy ?? 'Always';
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
