/** Carries out all actions of a pod's plan, and remembers failed starts. */

import { allContainersOf, lastRun, type ObservedPod } from '../plan/observed.ts';
import type { PodAction } from '../plan/plan-pod.ts';
import type { PodParts } from '../pod-parts.ts';
import { releaseMounts } from '../volumes/container-mounts.ts';
import { podPathsOf } from './paths.ts';
import { actOnPod } from './pod-actor.ts';
import { StartError } from './start-error.ts';

/**
 * @returns whether all actions succeeded. If not, the problem is remembered, and the pod is planned again.
 */
export async function actOnPlan(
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
