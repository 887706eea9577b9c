/**
 * Returns the machines that run an undone version to their other slot, one at a time. A return is a repair,
 * so it waits for no window and no pause. Pure.
 */

import { compareVersions } from '../../base/version-order.ts';
import { compareTurns, findRisk, type RolloutMachine, type RolloutObservation } from './observation.ts';
import { isHeldBack, planDeparture, recordBefore } from './plan-departure.ts';
import { isUndone } from './site-failures.ts';
import type { RolloutState } from './state.ts';
import { returnLimitMilliseconds, type Step } from './step.ts';
import { type Ending, newDrain, type Return, type Subject } from './turn.ts';

/** The returned machine gets this long to start its addons, before it must take the next one's work. */
const settleMilliseconds = 60_000;

/** Returns null if no machine has to return, and the same state if none may restart now. */
export function beginReturn(observation: RolloutObservation): Step | null {
  const { state, machines } = observation;
  const steps = machines
    .toSorted(compareTurns)
    .flatMap(({ name: node, isOnline, system }): readonly Step[] => {
      if (!isOnline || system?.state !== 'good' || !isUndone(observation, system)) return [];
      const { version, other } = system;
      if (
        other?.state === 'trial' ||
        state.stranded.some((one) => one.node === node && one.version === version)
      )
        return [];
      if (other?.state !== 'good' || compareVersions(other.version ?? version, version) >= 0)
        return [strand(state, { node, version }, 'the other slot has no older version that is good')];
      const risk = findRisk(observation, node);
      if (risk !== null)
        return [{ state, text: `${node} waits to return to version ${other.version}. ${risk}` }];
      return [enter(state, { node, version, phase: 'verify' })];
    });
  return steps.find((step) => step.state !== state) ?? steps[0] ?? null;
}

export function planReturn(observation: RolloutObservation, one: Return): Step {
  const { state, machines, phaseMilliseconds } = observation;
  const { node, version, phase } = one;
  const end = (text: string): Step => ({ state: { ...state, returning: null }, text });
  const machine = machines.find(({ name }) => name === node);
  if (!machine?.system) return end(`${node} is not a member any more.`);
  const { system, isOnline } = machine;
  if (phase === 'settle')
    return phaseMilliseconds < settleMilliseconds ? enter(state, one) : end(describeReturn(one));
  if (system.version !== version) return enter(state, { node, version, phase: 'settle' });
  if (system.noReturn) return strand(state, one, system.noReturn);
  if (phase !== 'drain' && phaseMilliseconds > returnLimitMilliseconds)
    return isOnline ? strand(state, one, 'it has tried for an hour') : end(`${node} is offline.`);
  // The machine may already have switched its slot, so no other one may begin.
  if (phase === 'restart' && !isHeldBack(observation, machine)) return enter(state, one);
  if (!isOnline || !isUndone(observation, system) || findRisk(observation, node) !== null)
    return end(`${node} does not return to its previous version now.`);
  return prepare(observation, one, machine);
}

function prepare(observation: RolloutObservation, one: Return, { system }: RolloutMachine): Step {
  const { state } = observation;
  const { node, version } = one;
  if (one.phase !== 'drain') {
    const isVerified = one.phase === 'verify' && system?.noReturn === null;
    return enter(state, isVerified ? { node, version, ...newDrain, before: recordBefore(observation) } : one);
  }
  const { next, details } = planDeparture(observation, one, { node, version, phase: 'restart' });
  return { ...enter(state, next), text: describeReturn(next) + details };
}

function enter(state: RolloutState, returning: Return): Step {
  return {
    state: returning === state.returning ? state : { ...state, returning },
    text: describeReturn(returning),
  };
}

function strand(state: RolloutState, { node, version }: Subject, reason: string): Step {
  const one = { node, version, reason };
  return {
    state: { ...state, returning: null, stranded: [...state.stranded, one] },
    text: explainStranded(one),
  };
}

export function explainStranded({ node, version, reason }: Ending): string {
  return `${node} cannot leave the failed version ${version}, because ${reason}. Install a repaired version with a higher number.`;
}

function describeReturn({ node, version, phase }: Return): string {
  const texts: Readonly<Record<Return['phase'], string>> = {
    verify: `${node} checks its other slot, before it leaves version ${version}.`,
    drain: `${node} prepares to leave version ${version}. Pods that another machine can take move first.`,
    restart: `${node} restarts with its previous version.`,
    settle: `${node} has left version ${version}.`,
  };
  return texts[phase];
}
