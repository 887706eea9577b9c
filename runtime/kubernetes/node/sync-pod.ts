/** Observes one pod, plans its next steps and carries them out, until nothing is left to do. */

import { setImmediate } from 'node:timers/promises';
import type { openWorkQueue } from '../client/machinery/work-queue.ts';
import { linkLogs } from './logs/log-links.ts';
import { allContainersOf, lastRun, type ObservedPod } from './plan/observed.ts';
import { isFinal } from './plan/phase.ts';
import { type PodAction, planPod } from './plan/plan-pod.ts';
import type { PodParts } from './pod-parts.ts';
import { observePod } from './pods/observe-pod.ts';
import { podPathsOf } from './pods/paths.ts';
import type { PlannedStop } from './pods/planned-stop.ts';
import { actOnPod } from './pods/pod-actor.ts';
import { removeLeftovers } from './pods/remove-leftovers.ts';
import { StartError } from './pods/start-error.ts';
import { releaseMounts } from './volumes/container-mounts.ts';

export interface SyncContext {
  readonly parts: PodParts;
  readonly queue: Pick<ReturnType<typeof openWorkQueue>, 'add' | 'addAfter'>;
  /** Lets other work of the thread run between two rounds. */
  readonly pace: ReturnType<typeof pacer>;
  readonly planned: Pick<PlannedStop, 'isHolding'>;
}

export async function syncPod({ parts, queue, pace, planned }: SyncContext, uid: string): Promise<void> {
  const { copy, directories, log, signal, held } = parts;
  while (!signal.aborted) {
    await parts.guard?.usable();
    await pace();
    if (parts.findPod(uid) === null && held.holdsUnknown(uid)) return;
    const { state } = copy;
    const seen = await observePod(parts, uid);
    if (seen === null) return await forgetPod(parts, uid);
    parts.records.put(seen);
    parts.onObserved?.(seen);
    // The API may have answered during the observation, and may no longer have this pod.
    if (copy.state !== state) continue;
    if (held.holds(seen)) return;
    if (isFinal(seen.pod.status?.phase) && !seen.containers.some((one) => one.state === 'running'))
      await parts.cpus?.release(uid);
    parts.notices.tellNew(seen);
    linkLogs(directories, seen, log);
    parts.statuses.put(uid, seen);
    const { actions, againInMilliseconds } = planPod(seen);
    if (planned.isHolding && actions.some(({ kind }) => kind === 'startSandbox' || kind === 'startContainer'))
      return;
    if (againInMilliseconds !== null) queue.addAfter(uid, againInMilliseconds);
    if (actions.length > 0) parts.podEngine.listings.forget(uid);
    if (!(await actOnPlan(parts, seen, actions))) return queue.add(uid);
    // Stop if only `endContainer` and `removeObject` were left. Containers end in the background, and then
    // `onChange` puts the pod into the queue again. After `removeObject` has deleted the pod in the API,
    // nothing is left to do, even if a finalizer keeps the pod.
    if (actions.every(({ kind }) => kind === 'endContainer' || kind === 'removeObject')) return;
  }
}

async function forgetPod(parts: PodParts, uid: string): Promise<void> {
  const memories = [
    parts.problems,
    parts.ends,
    parts.sources,
    parts.tokens,
    parts.startSources,
    parts.podEnds,
    parts.admission,
    parts.sizes,
    parts.volumes,
    parts.notices,
    parts.records,
    parts.shimGroups,
    parts.runs,
  ];
  for (const memory of memories) memory.forget(uid);
  await parts.cpus?.release(uid);
  await parts.volumes.release(uid);
  await removeLeftovers(parts.directories, uid, parts.ask);
}

/**
 * Carries out all actions of a pod's plan, and remembers failed starts.
 * @returns whether all actions succeeded. If not, the problem is remembered, and the pod is planned again.
 */
async function actOnPlan(
  parts: PodParts,
  seen: ObservedPod,
  actions: readonly PodAction[],
): Promise<boolean> {
  const uid = seen.pod.metadata?.uid ?? '';
  let isComplete = true;
  for (const action of actions) {
    const name = action.kind === 'startContainer' ? action.container.name : '';
    try {
      await actOnPod(parts, seen, action);
      if (action.kind === 'startContainer' || action.kind === 'startSandbox')
        parts.problems.forget(uid, name);
    } catch (error) {
      if (!(error instanceof StartError)) throw error;
      isComplete = false;
      parts.problems.add(seen.pod, name, error);
      const { reason, message } = error;
      parts.tell(
        seen.pod,
        name === '' || reason === 'FailedMount'
          ? { type: 'Warning', reason, message }
          : { type: 'Warning', reason: 'Failed', message: `Error: ${message}`, container: name },
      );
    }
  }
  if (actions.length === 0 && seen.hasVolumes) await releaseLeftMounts(parts, seen);
  return isComplete;
}

/** A start leaves its read-only copies mounted if the agent or the helper dies meanwhile. */
async function releaseLeftMounts({ directories, ask }: PodParts, seen: ObservedPod): Promise<void> {
  const paths = podPathsOf(directories, seen.pod);
  for (const container of allContainersOf(seen.pod)) {
    // containerd may still carry out the start of an earlier agent, and would mount an empty directory.
    if (lastRun(seen.containers, container.name)?.state === 'created') continue;
    await releaseMounts({ container, paths, ask });
  }
}

/**
 * Spreads the work for many pods over the turns of the event loop. The API shares the thread, and a new TLS
 * connection needs several turns. So it would wait for seconds if each turn had work for a hundred pods.
 * Returns a function whose calls resolve in their order, one in each turn of the event loop.
 */
export function pacer(): () => Promise<void> {
  let last: Promise<void> = Promise.resolve();
  return () => {
    last = last.then(() => setImmediate());
    return last;
  };
}
