/** Finds the status that `kubectl get pods` shows, from the states of the pod's containers. Pure. */
import { booleanAt, isSet, listAt, numberAt, objectAt, stringAt } from '../../../api/objects/read-path.ts';
import { conditionOf, hasCondition, isDeleted } from '../format.ts';
import { parseTimestamp } from '../human-duration.ts';

export interface PodSummary {
  readonly reason: string;
  readonly readyContainers: number;
  readonly totalContainers: number;
  readonly restarts: number;
  /** In milliseconds since 1970; null if there was no restart, or its time is unknown. */
  readonly lastRestartMilliseconds: number | null;
}

interface Progress {
  reason: string;
  ready: number;
  restarts: number;
  lastRestartMilliseconds: number | null;
}

export function summarizePod(pod: unknown): PodSummary {
  const sidecars = new Set(
    listAt(pod, 'spec', 'initContainers')
      .filter((container) => stringAt(container, 'restartPolicy') === 'Always')
      .map((container) => stringAt(container, 'name')),
  );
  const initial: Progress = {
    reason: phaseReason(pod),
    ready: 0,
    restarts: 0,
    lastRestartMilliseconds: null,
  };
  const init = readInitContainers(pod, sidecars, initial);
  const isInitialized = !init.isWaiting || hasCondition(pod, 'Initialized');
  const progress = isInitialized ? readContainers(pod, init.sidecars) : init.all;
  return {
    reason: deletionReason(pod) ?? evictionReason(pod) ?? progress.reason,
    readyContainers: progress.ready,
    totalContainers: listAt(pod, 'spec', 'containers').length + sidecars.size,
    restarts: progress.restarts,
    lastRestartMilliseconds: progress.lastRestartMilliseconds,
  };
}

function phaseReason(pod: unknown): string {
  const gated = stringAt(conditionOf(pod, 'PodScheduled'), 'reason') === 'SchedulingGated';
  if (gated) return 'SchedulingGated';
  return stringAt(pod, 'status', 'reason') || stringAt(pod, 'status', 'phase');
}

/**
 * Reads the init containers up to the first one that the pod is still waiting for.
 * @returns `all` with the restarts of all these containers, and `sidecars` with those of the sidecars only.
 *   After initialization, the table counts the restarts of sidecars, but not those of other init containers.
 */
function readInitContainers(
  pod: unknown,
  names: ReadonlySet<string>,
  initial: Progress,
): { readonly all: Progress; readonly sidecars: Progress; readonly isWaiting: boolean } {
  const all = { ...initial };
  const sidecars = { ...initial };
  let isWaiting = false;
  for (const [index, status] of listAt(pod, 'status', 'initContainerStatuses').entries()) {
    const isSidecar = names.has(stringAt(status, 'name'));
    countRestarts(all, status);
    if (isSidecar) countRestarts(sidecars, status);
    if (isSet(status, 'state', 'terminated') && numberAt(status, 'state', 'terminated', 'exitCode') === 0) {
      continue;
    }
    if (isSidecar && booleanAt(status, 'started') === true) {
      if (booleanAt(status, 'ready') === true) all.ready += 1;
      continue;
    }
    const total = listAt(pod, 'spec', 'initContainers').length;
    all.reason = `Init:${initReason(status) ?? `${index}/${total}`}`;
    isWaiting = true;
    break;
  }
  return { all, sidecars: { ...sidecars, reason: all.reason, ready: all.ready }, isWaiting };
}

function initReason(status: unknown): string | null {
  if (isSet(status, 'state', 'terminated')) return terminationReason(status);
  const waiting = stringAt(status, 'state', 'waiting', 'reason');
  return waiting === '' || waiting === 'PodInitializing' ? null : waiting;
}

/** Reads the containers from last to first, so that the first container's reason wins. */
function readContainers(pod: unknown, before: Progress): Progress {
  const progress = { ...before };
  let hasRunning = false;
  for (const status of listAt(pod, 'status', 'containerStatuses').toReversed()) {
    countRestarts(progress, status);
    const waiting = stringAt(status, 'state', 'waiting', 'reason');
    if (waiting !== '') progress.reason = waiting;
    else if (isSet(status, 'state', 'terminated')) progress.reason = terminationReason(status);
    else if (booleanAt(status, 'ready') === true && isSet(status, 'state', 'running')) {
      hasRunning = true;
      progress.ready += 1;
    }
  }
  // If a container has completed but others still run, the pod is not completed.
  if (progress.reason !== 'Completed') return progress;
  const failed = listAt(pod, 'status', 'containerStatuses').find(
    (one) => numberAt(one, 'state', 'terminated', 'exitCode') !== 0,
  );
  if (hasRunning && hasCondition(pod, 'Ready')) progress.reason = 'Running';
  else if (failed !== undefined) progress.reason = terminationReason(failed);
  else if (hasRunning) progress.reason = 'NotReady';
  return progress;
}

function terminationReason(status: unknown): string {
  const terminated = objectAt(status, 'state', 'terminated');
  const signal = numberAt(terminated, 'signal');
  const otherwise = signal === 0 ? `ExitCode:${numberAt(terminated, 'exitCode')}` : `Signal:${signal}`;
  return stringAt(terminated, 'reason') || otherwise;
}

function countRestarts(progress: Progress, status: unknown): void {
  progress.restarts += numberAt(status, 'restartCount');
  const at = parseTimestamp(stringAt(status, 'lastState', 'terminated', 'finishedAt'));
  if (at !== null) progress.lastRestartMilliseconds = Math.max(at, progress.lastRestartMilliseconds ?? at);
}

function deletionReason(pod: unknown): string | null {
  if (!isDeleted(pod)) return null;
  if (stringAt(pod, 'status', 'reason') === 'NodeLost') return 'Unknown';
  return ['Succeeded', 'Failed'].includes(stringAt(pod, 'status', 'phase')) ? null : 'Terminating';
}

/** Unlike upstream, do not hide an eviction behind the `Error` of the containers that it has killed. */
function evictionReason(pod: unknown): string | null {
  return stringAt(pod, 'status', 'reason') === 'Evicted' ? 'Evicted' : null;
}
