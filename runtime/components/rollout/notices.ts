/** Finds what keeps a site behind until a person acts. `trivet status` shows it as problems. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { barredFor, fromFile, fromSource } from './next-turn.ts';
import { isRedundant, type RolloutMachine, type RolloutObservation } from './observation.ts';
import { findCopy, missedGoal, protocolOfMachine } from './site-version.ts';
import { departureOf, type RolloutState } from './state.ts';
import type { Ending } from './turn.ts';

/** Returns the same state if nothing changes. */
export function withNotices(observation: RolloutObservation): RolloutState {
  const { state, machines, hasWindows, knownIndex, withoutIndex } = observation;
  const moving = departureOf(state)?.node;
  // While a machine restarts, the others can lack their copy for a moment.
  const behind =
    moving === undefined
      ? machines.flatMap((machine) => explainBehind(observation, machine) ?? [])
      : state.behind.filter(({ node }) => node !== moving);
  const isAutomatic = !!knownIndex && withoutIndex === undefined;
  const isAtRest = moving === undefined && !state.startedByOperator;
  const lacksWindow = !hasWindows && !isRedundant(machines) && (isAtRest ? isAutomatic : state.lacksWindow);
  const isSame = lacksWindow === state.lacksWindow && isDeepStrictEqual(behind, state.behind);
  return isSame ? state : { ...state, behind, lacksWindow };
}

function explainBehind(observation: RolloutObservation, machine: RolloutMachine): Ending | null {
  const { state, machines } = observation;
  const { name: node, isOnline, system } = machine;
  if (system?.state !== 'good') return null;
  if (isOnline && (fromFile(observation, machine) ?? fromSource(observation, machine))) return null;
  const goal = isOnline ? missedGoal(state, machine) : null;
  if (goal !== null) {
    const copy = findCopy(observation, machine, goal);
    // A failed or skipped version has a problem of its own.
    const isReported = barredFor(state, node).includes(goal.version);
    return typeof copy === 'string' && !isReported ? { node, version: goal.version, reason: copy } : null;
  }
  const own = protocolOfMachine(machine);
  const newest = fromSource(observation, machine, Infinity)?.version;
  const isLast = machines.every((one) => one.system === null || protocolOfMachine(one) >= own);
  if (newest === undefined || !isLast || newest === fromSource(observation, machine, own + 1)?.version)
    return null;
  const reason = isOnline
    ? `It would skip a release of Trivet. Publish a version with protocol ${own + 1} too.`
    : 'It is offline, and the site waits for it before the next release of Trivet. Switch it on, or remove it.';
  return { node, version: newest, reason };
}
