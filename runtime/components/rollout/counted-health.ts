/** Chooses the problems for which a version can be blamed, by the same rules as the application's trial. */

import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import type { NodeServices } from '../component.ts';
import { partOfLabel } from '../manifest-labels.ts';
import { imageInventory, setIdOf } from '../manifests/apply/inventory.ts';
import { manifests as manifestsComponent } from '../manifests/declaration.ts';
import { workloadsBySubject } from '../manifests/objects/workloads.ts';
import { appliedRelease } from '../manifests/state/state.ts';
import { trialStateIn } from '../manifests/state/stored-trial.ts';
import { foreignWorkloads } from '../manifests/trial/assess-release.ts';
import { followHealth, type ReadHealth } from '../problems/follow-health.ts';
import { followWorkloads } from '../problems/follow-workloads.ts';
import type { RolloutObservation } from './observation.ts';

/** @param trial the ConfigMap of the application's trial */
export type ReadCountedHealth = (
  trial: ApiObject | null,
) => Promise<Pick<RolloutObservation, 'health' | 'foreign' | 'trialMilliseconds'>>;

/** Watches nothing before the first call, because most terms of a leader see no update. */
export function followCountedHealth(services: NodeServices, term: ControllerContext): ReadCountedHealth {
  let read: ReadHealth | undefined;
  const imageSet = setIdOf(imageInventory);
  return async (trial) => {
    read ??= followHealth(services, term);
    const problems = await read().catch(() => null);
    const workloads = followWorkloads(term)();
    if (problems === null || workloads === null) return { health: null };
    const state = trialStateIn(trial);
    const rules = state && appliedRelease(state).rules;
    const all = workloadsBySubject(workloads);
    const own = [...all].flatMap(([subject, { metadata }]) =>
      metadata?.labels?.[partOfLabel] === imageSet ? subject : [],
    );
    return {
      health: problems.filter(
        ({ code, subject }) =>
          !rules?.ignore.includes(subject) &&
          (code === 'CheckFailed' || !(code in manifestsComponent.problems)),
      ),
      foreign: foreignWorkloads(all, workloads, new Set(own)),
      trialMilliseconds: 1_000 * (rules?.trialSeconds ?? 0),
    };
  };
}
