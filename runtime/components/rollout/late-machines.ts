/** Plans what follows when a machine tries a version after its turn has ended. Pure. */

import { hasFailed } from '../nodes/system-facts.ts';
import type { RolloutObservation } from './observation.ts';
import { fallbackReason } from './plan-turn.ts';
import { noFile, type Skip, type Turn } from './state.ts';
import { describeTurn, fail, type Step } from './step.ts';

/**
 * A skipped machine may have lost power just after its installation, and then tries the version when it
 * returns. Its failure also ends the turn of the next machine, unless that one has begun to restart.
 */
export function failSkipped({ state, machines }: RolloutObservation): Step | null {
  const { turn } = state;
  const skip = state.skipped.find(({ node, version, isFresh }) =>
    machines.some(({ name, system }) => isFresh && name === node && hasFailed(system, version)),
  );
  if (skip === undefined) return null;
  if (turn !== null && !precedesRestart(turn, skip.version)) return null;
  return fail({ ...state, skipped: state.skipped.filter((one) => one !== skip) }, skip, fallbackReason);
}

/**
 * Continues the turn of a machine that was skipped or counted as failed, but now runs the version after all.
 * Such a machine was without power or network for a long time, so the version is not the cause.
 * If it is the first with that version, the next machine waits, and the site must work as well as before.
 */
export function resume({ state, machines }: RolloutObservation): Step | null {
  const current = state.turn;
  const ended: readonly Skip[] = [...state.failures, ...state.skipped];
  for (const failure of ended) {
    const { node, version, before } = failure;
    const { isOnline, system } = machines.find(({ name }) => name === node) ?? {};
    if (!isOnline || system?.version !== version || system.state !== 'good') continue;
    const isFirst = machines.every((one) => one.name === node || one.system?.version !== version);
    if (current !== null && (!isFirst || current.isByHand || !precedesRestart(current, version))) continue;
    const turn: Turn = {
      node,
      version,
      file: noFile,
      patch: null,
      phase: 'settle',
      ...(isFirst && before && { before }),
    };
    const failures = state.failures.filter((one) => one !== failure);
    const skipped = state.skipped.filter((one) => one !== failure);
    return { state: { ...state, turn, failures, skipped }, text: describeTurn(turn) };
  }
  return null;
}

function precedesRestart(turn: Turn, version: string): boolean {
  return turn.version === version && (turn.phase === 'install' || turn.phase === 'drain');
}
