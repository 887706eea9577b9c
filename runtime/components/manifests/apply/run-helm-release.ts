/** Carries out the steps of a Helm release until one must wait. `manifests-keeper.ts` calls it. */

import type { ComponentContext } from '../../component.ts';
import type { HelmRelease, HookStep } from '../plan/plan-helm-releases.ts';
import { planHook } from '../plan/plan-hook.ts';
import type { Apply } from '../plan/plan-manifests.ts';
import type { HelmProgress, Refusal } from './inventory.ts';

export interface HelmContext extends Pick<ComponentContext, 'client' | 'clock' | 'signal'> {
  readonly setId: string;
  /** The ordinary objects that this round could not apply. */
  readonly refused: readonly Refusal[];
  readonly apply: (apply: Apply) => Promise<readonly Refusal[]>;
  /** Writes the progress into the inventory. */
  readonly record: (progress: HelmProgress) => Promise<void>;
}

/**
 * A hook is looked at this often in a round: to delete the old object, to create the new one, and for its
 * result.
 */
const maxLooks = 3;

/** Returns what the Helm release waits for; null if it is complete. */
export async function runHelmRelease(
  helmRelease: HelmRelease,
  context: HelmContext,
): Promise<Refusal | null> {
  const { name, steps, progress, held } = helmRelease;
  const isApplied = (key: string): boolean =>
    !held.includes(key) && !context.refused.some(({ what }) => what === key);
  for (const [index, step] of [...steps.entries()].slice(progress.done)) {
    if (step.kind === 'objects') {
      if (!step.keys.every(isApplied))
        return { what: `Chart ${name}`, reason: 'Not all of its objects are applied yet.' };
    } else {
      const obstacle = await runHook(step, progress.run, context);
      if (obstacle !== null)
        return {
          ...obstacle,
          what: step.hook.key,
          reason: `The chart ${name} waits for this ${step.event} hook. ${obstacle.reason}`,
        };
    }
    await context.record({ ...progress, done: index + 1 });
  }
  return null;
}

/** Returns why the step is not done; null if it is. */
async function runHook(
  step: HookStep,
  run: string,
  context: HelmContext,
): Promise<Omit<Refusal, 'what'> | null> {
  const { client, clock, signal, setId } = context;
  const { key, manifest, place } = step.hook;
  if (place === null)
    return { reason: `The API has no kind ${manifest.kind} in ${manifest.apiVersion} yet.` };
  for (let look = 0; look < maxLooks; look += 1) {
    const live = await client.find(place);
    if (signal.aborted) break;
    const action = planHook(step, { live, setId, run, nowMilliseconds: clock.wallNow() });
    switch (action.kind) {
      case 'done':
        return null;
      case 'wait':
        return { reason: action.reason, isWait: true };
      case 'remove':
        await client.remove(place, { uid: live?.metadata.uid ?? '', propagation: action.propagation });
        break;
      case 'apply': {
        const [refusal] = await context.apply({ key, manifest, place, live, body: action.body, force: true });
        if (refusal !== undefined) return refusal;
      }
    }
  }
  return { reason: 'Somebody else changes or deletes it.' };
}
