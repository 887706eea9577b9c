/** A task is a Job of a release, or a Job or Pod that is a hook. Only tasks count as changing data. Pure. */

import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Job } from '../../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { ObjectRef } from '../../../kubernetes/client/object-ref.ts';
import { helmReleasesIn, type InventoryContent, runsIn } from '../apply/inventory.ts';
import { endOf, isJob, nameRun, runOf } from '../plan/job-runs.ts';
import type { HelmRelease } from '../plan/plan-helm-releases.ts';
import { isTask } from '../plan/plan-hook.ts';
import { isPartOf, type WantedObject } from '../plan/plan-manifests.ts';

export interface ListedTask {
  readonly key: string;
  readonly place: ObjectRef;
  /** A text in the run of the task's object (`../plan/job-runs.ts`). */
  readonly run: string;
  /** How far the inventory has come. `started` is for Jobs, and `succeeded` for hooks. */
  readonly recorded: 'due' | 'started' | 'succeeded';
}

export type TaskState = 'waiting' | 'suspended' | 'active' | 'succeeded' | 'failed';

/** Leaves out the hooks whose turn has not come. */
export function listTasks(
  wanted: readonly WantedObject[],
  helmReleases: readonly HelmRelease[],
  setId: string,
  inventory: Pick<InventoryContent, 'origin' | 'runs' | 'helmReleases'>,
): readonly ListedTask[] {
  const held = new Set(helmReleases.flatMap((helmRelease) => helmRelease.held));
  const jobs = wanted.flatMap(({ key, manifest, place, live }): ListedTask[] => {
    if (!isJob(manifest) || held.has(key) || place === null || (live && !isPartOf(live, setId))) return [];
    const { run } = nameRun(manifest, inventory.origin);
    return [{ key, place, run, recorded: inventory.runs.get(key)?.startsWith(run) ? 'started' : 'due' }];
  });
  const hooks = helmReleases.flatMap(({ name, steps, progress }) => {
    const { done, run } = inventory.helmReleases.get(name) ?? progress;
    return steps.slice(0, done + 1).flatMap((step, index): ListedTask[] => {
      if (step.kind !== 'run' || step.hook.place === null || !isTask(step.hook.manifest)) return [];
      const recorded = index < done ? 'succeeded' : 'due';
      return [{ key: step.hook.key, place: step.hook.place, run: `${run}-${step.event}`, recorded }];
    });
  });
  return [...hooks, ...jobs];
}

/** Returns the runs of Jobs, and those of the hooks of finished charts. */
export function startedRuns(inventory: ApiObject | null): readonly string[] {
  const hooks = [...helmReleasesIn(inventory).values()]
    .filter(({ done, total }) => done === total)
    .flatMap(({ run, action }) => [`${run}-pre-${action}`, `${run}-post-${action}`]);
  return [...runsIn(inventory).values(), ...hooks];
}

export function taskState({ run, recorded }: ListedTask, live: ApiObject | null): TaskState {
  if (recorded === 'succeeded') return 'succeeded';
  // A Job that has deleted itself may have changed data.
  if (live === null) return recorded === 'started' ? 'succeeded' : 'waiting';
  if (!runOf(live).includes(run)) return 'waiting';
  const end = endOf(live);
  if (end !== null) return end.hasFailed ? 'failed' : 'succeeded';
  return (live as ObjectLike<Job>).spec?.suspend ? 'suspended' : 'active';
}
