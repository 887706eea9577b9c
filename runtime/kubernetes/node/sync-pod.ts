/** Observes one pod, plans its next steps and carries them out, until nothing is left to do. */
import type { openWorkQueue } from '../client/machinery/work-queue.ts';
import { linkLogs } from './logs/log-links.ts';
import { planPod } from './plan/plan-pod.ts';
import type { PodParts } from './pod-parts.ts';
import { actOnPlan } from './pods/act-on-plan.ts';
import { observePod } from './pods/observe-pod.ts';
import type { pacer } from './pods/pace.ts';
import type { PlannedStop } from './pods/planned-stop.ts';
import { removeLeftovers } from './pods/remove-leftovers.ts';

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
    parts.notices.tellNew(seen);
    linkLogs(directories, seen, log);
    parts.statuses.put(uid, seen);
    const { actions, againInMilliseconds } = planPod(seen);
    if (planned.isHolding && actions.some(({ kind }) => kind === 'startSandbox' || kind === 'startContainer'))
      return;
    if (againInMilliseconds !== null) queue.addAfter(uid, againInMilliseconds);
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
  await parts.volumes.release(uid);
  await removeLeftovers(parts.directories, uid, parts.ask);
}
