/** One decision of the rollout, and the sentences that describe it. Pure. */
import type { RolloutState } from './state.ts';
import type { Absence, Failure, Turn } from './turn.ts';

export interface Step {
  /** The same object as before if nothing changes. */
  readonly state: RolloutState;
  /** The current step of the rollout, or the reason why it waits, as a sentence. */
  readonly text: string;
}

/** A machine counts as failed if it is not back within this time after its restart. */
export const returnLimitMilliseconds = 3_600_000;

export function fail(state: RolloutState, failure: Failure): Step {
  return {
    state: { ...state, turn: null, failures: [...state.failures, failure] },
    text: explainFailure(failure),
  };
}

export function absenceOf({ startedByOperator }: RolloutState, turn: Turn, reason: string): Absence {
  const { node, version, before } = turn;
  const isFresh = turn.phase !== 'install' || turn.isFresh;
  return { kind: 'absent', node, version, reason, before, isFresh, wasRequested: startedByOperator };
}

export function endTurn(state: RolloutState, text: string): Step {
  return { state: { ...state, turn: null }, text };
}

export function explainFailure({ version, node, reason }: Failure): string {
  return `Version ${version} failed on ${node}, so no other machine installs it. ${reason} To try it again: trivet update now --retry, or install its file with --retry.`;
}

export function describeTurn({ node, version, phase }: Turn): string {
  const texts: Readonly<Record<Turn['phase'], string>> = {
    install: `${node} installs version ${version}.`,
    drain: `${node} prepares to start version ${version}. Pods that another machine can take move first.`,
    restart: `${node} restarts with version ${version}.`,
    settle: `${node} runs version ${version}. The next machine follows when this one has been healthy for a while.`,
  };
  return texts[phase];
}
