/**
 * Decides whether a version from which a machine has fallen back has failed, or gets another trial. Power
 * cuts and outages must not condemn a good version, and a bad one must not restart a machine for ever. Pure.
 */
import type { Fallback } from '../nodes/system-facts.ts';
import type { RolloutState } from './state.ts';
import { endTurn, fail, type Step } from './step.ts';
import type { Setback, Subject } from './turn.ts';

/** The version fails at this many fallbacks of one machine, whatever their causes. */
const maxFallbacks = 6;
/** Each fallback adds this time to the pause before the next trial. */
export const setbackMilliseconds = 600_000;

/** The version also fails at `limit` fallbacks with one cause. */
const causes: Readonly<Record<Fallback, { readonly limit: number; readonly reason: string }>> = {
  unhealthy: {
    limit: 1,
    reason: 'The new version did not become healthy, and the machine returned to the old one.',
  },
  // An outage can end just as the old version starts, but hardly twice.
  network: {
    limit: 2,
    reason:
      'The new version lost contact with the network, and the old one has it again: check the recipe’s network settings.',
  },
  interrupted: {
    limit: 3,
    reason: 'The new version used up its tries without a result: it crashes or hangs, or the power failed.',
  },
  outage: {
    limit: maxFallbacks,
    reason: 'The new version lost contact with the network, but so did the old one.',
  },
};

export function planFallback(
  state: RolloutState,
  { node, version, isByHand }: Subject & { readonly isByHand: boolean },
  cause: Fallback = 'unhealthy',
): Step {
  const { limit, reason } = causes[cause];
  const setback = { node, version, cause };
  const all = [...setbacksOf(state, setback), setback];
  if (isByHand || all.length >= maxFallbacks || all.filter((one) => one.cause === cause).length >= limit)
    return fail(state, { kind: 'fellBack', node, version, reason });
  return endTurn({ ...state, setbacks: [...state.setbacks, setback] }, explainSetback(setback));
}

export function setbacksOf({ setbacks }: RolloutState, { node, version }: Subject): readonly Setback[] {
  return setbacks.filter((one) => one.node === node && one.version === version);
}

export function explainSetback({ node, version, cause }: Setback): string {
  return `${node} has rolled back from version ${version}, and tries it again later. ${causes[cause].reason}`;
}
