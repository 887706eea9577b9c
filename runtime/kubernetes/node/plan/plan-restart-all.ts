/**
 * Plans the rule `RestartAllContainers`, and `trivet restart`: all containers end, and the pod starts again
 * with its first init container. It keeps its sandbox and its volumes. Pure.
 */
import { isAskedToRestart } from '../../api/service-commands.ts';
import { allContainersOf, lastRun, type ObservedContainer, type ObservedPod, roleOf } from './observed.ts';
import { type EndAction, planAskedEnd } from './plan-end.ts';
import { backOffLeft, ruleFor } from './restarts.ts';

/** Marks runs, so that later plans no longer count them. */
export interface SupersedeAction {
  readonly kind: 'supersede';
  readonly runs: readonly ObservedContainer[];
}

/** Returns null if no such restart holds the pod's containers back. */
export function planRestartAll(
  { pod, containers }: ObservedPod,
  sandboxId: string,
): {
  readonly actions: readonly (SupersedeAction | EndAction)[];
  readonly againInMilliseconds: number | null;
} | null {
  const asked = containers.filter(({ id, state }) => state === 'running' && isAskedToRestart(pod, id));
  if (asked.length > 0) return { actions: planAskedEnd(asked, pod), againInMilliseconds: null };
  const declared = allContainersOf(pod);
  if (!declared.some(({ restartPolicyRules }) => restartPolicyRules)) return null;
  const runs = declared
    .flatMap(({ name }) => lastRun(containers, name) ?? [])
    .filter(
      (run) =>
        run.sandboxId === sandboxId && run.state !== 'created' && roleOf(pod, run.name) !== 'ephemeral',
    );
  const causes = runs.filter((run) => run.state === 'exited' && ruleFor(pod, run) === 'RestartAllContainers');
  if (causes.some(({ isSuperseded }) => !isSuperseded)) {
    // The causes come last, so that an interrupted action is planned again.
    const ordered = [...runs.filter((run) => !causes.includes(run)), ...causes];
    return { actions: [{ kind: 'supersede', runs: ordered }], againInMilliseconds: null };
  }
  const actions = runs
    .filter(({ isSuperseded, state }) => isSuperseded && state === 'running')
    .map(
      ({ id, name }) =>
        ({ kind: 'endContainer', containerId: id, name, cause: 'allRestart', mustRestart: true }) as const,
    );
  const left = Math.max(0, ...causes.map((run) => backOffLeft(pod, run)));
  return actions.length === 0 && left === 0 ? null : { actions, againInMilliseconds: left || null };
}
