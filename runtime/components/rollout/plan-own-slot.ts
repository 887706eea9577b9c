/** Decides what a machine does with its other slot, from the stored state of the rollout. Pure. */
import type { OtherSlot, SystemStatus } from '../../admin/protocol.ts';
import type { Fallback } from '../nodes/system-facts.ts';
import { objectionTo } from './plan-turn.ts';
import { siteFailureOf } from './site-failures.ts';
import type { RolloutState } from './state.ts';

export type SlotAction = 'none' | 'install' | 'arm' | 'restart' | 'disarm' | 'discard';

export function planOwnSlot(state: RolloutState, node: string, system: SystemStatus): SlotAction {
  const { other } = system;
  const turn = state.turn?.node === node && state.turn.version !== system.version ? state.turn : null;
  const isWaiting = other?.state === 'staged' || other?.state === 'trial';
  const isOfTurn = turn !== null && other?.version === turn.version;
  if (isWaiting && isOfTurn && turn.phase === 'restart') {
    const isPaused = state.paused || (state.isIndexPaused && state.offered?.version !== turn.version);
    const isCalledOff = isPaused || objectionTo({ state, index: null }, turn) !== null;
    if (!other.isOfRollout || !isCalledOff) return other.state === 'staged' ? 'arm' : 'restart';
  }
  if (isWaiting && turn === null && siteFailureOf(state, other.version ?? '')) return 'discard';
  if (other?.state === 'trial' && other.isOfRollout) return 'disarm';
  if (turn?.phase !== 'install' || turn.isByHand) return 'none';
  const hasResult = isWaiting || (other?.state === 'failed' && turn.isFresh);
  return isOfTurn && hasResult ? 'none' : 'install';
}

/** @param hasRegained whether the running version has a contact that the failed one had lost */
export function fallbackOf(other: OtherSlot | null, hasRegained: boolean): Fallback | undefined {
  if (other?.state !== 'failed') return undefined;
  if (other.failure?.kind === 'noContact') return hasRegained ? 'network' : 'outage';
  return other.failure?.kind ?? 'interrupted';
}
