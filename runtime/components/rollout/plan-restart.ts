/** Decides when a machine may start the version that an operator has installed on it. Pure. */
import type { RestartAnswer } from '../../admin/updates.ts';
import { findLoss, type RolloutObservation } from './observation.ts';
import { siteFailureOf } from './site-failures.ts';
import { departureOf, type RolloutState } from './state.ts';
import { noFile, type Turn } from './turn.ts';

export interface RestartObservation
  extends Pick<RolloutObservation, 'state' | 'machines' | 'onlyCopies' | 'rules'> {
  readonly node: string;
  readonly version: string;
  readonly force: boolean;
  readonly waitedSeconds: number;
  /** The rollout's current step. */
  readonly text: string;
}

/** The rollout gets this long beyond the time for a drain. It may be the part that the update repairs. */
const patienceSeconds = 300;

export function planRestart(seen: RestartObservation): RestartAnswer & { readonly state?: RolloutState } {
  const { state, machines, node, version, rules } = seen;
  const failure = siteFailureOf(state, version);
  if (failure !== undefined)
    return {
      kind: 'refused',
      text: `It has failed at this site. ${failure.reason} To try it again, add --retry.`,
    };
  if (seen.force) return { kind: 'now' };
  const loss = findLoss(seen, node);
  const isOwn = state.turn?.node === node && state.turn.version === version && state.turn.isByHand;
  if (loss !== null) return { kind: 'risk', text: loss, ...(isOwn && { state: { ...state, turn: null } }) };
  const others = machines.filter(({ name, isOnline }) => name !== node && isOnline);
  if (others.length === 0) return { kind: 'now' };
  const current = departureOf(state);
  const isStrict = rules.isStrict && isOwn && current?.phase === 'drain';
  const isOverdue = !isStrict && seen.waitedSeconds > rules.drainMilliseconds / 1_000 + patienceSeconds;
  if (isOwn)
    return current?.phase === 'restart' || isOverdue ? { kind: 'now' } : { kind: 'wait', text: seen.text };
  if (
    current?.phase === 'restart' ||
    (current?.node !== node && (current?.phase === 'drain' || isQueued(state)))
  )
    return { kind: isOverdue ? 'risk' : 'wait', text: `${current?.node} is about to restart.` };
  const turn: Turn = {
    node,
    version,
    file: noFile,
    patch: null,
    before: 'unknown',
    phase: 'install',
    isByHand: true,
    isFresh: false,
  };
  const text = `${node} hands its work over to the other machines.`;
  return isOverdue ? { kind: 'now' } : { kind: 'wait', text, state: { ...state, turn, returning: null } };
}

function isQueued({ turn }: RolloutState): boolean {
  return turn?.phase === 'install' && turn.isByHand;
}
