/** Decides the end of a turn: what worked before must work with the new version too. Pure. */
import { findRegressions } from '../problems/regressions.ts';
import { isRedundant, type RolloutObservation } from './observation.ts';
import { explainUnproven } from './site-failures.ts';
import { type Turn, wholeSite } from './state.ts';
import { describeTurn, fail, returnLimitMilliseconds, type Step } from './step.ts';

/** `excused`: something is wrong, but another machine's absence may be the cause. */
export interface Condition {
  readonly kind: 'healthy' | 'regressed' | 'excused' | 'offline' | 'unknown';
  /** Sentences that say what the turn waits for. */
  readonly text: string;
}

/** A version fails when the site was worse than before for this much longer than it was well. */
const regressionLimitMilliseconds = 900_000;
const maxNamedProblems = 3;

export function settle(observation: RolloutObservation, turn: Turn): Step {
  const { state, times = {}, rules } = observation;
  const { node, version } = turn;
  const { healthy = 0, regressed = 0, offline = 0 } = times;
  const { kind, text } = conditionOf(observation, turn);
  if (kind === 'offline' && offline > returnLimitMilliseconds)
    return fail(
      state,
      turn,
      'The machine started the new version, but has been offline for an hour since.',
      turn.before,
    );
  if (
    kind === 'regressed' &&
    regressed >= Math.max(regressionLimitMilliseconds, observation.trialMilliseconds ?? 0)
  ) {
    const undoId = `rollout ${version} ${node} ${state.requestNumber}`;
    return fail(
      state,
      { version, node: wholeSite, undoId },
      `This worked before ${node} was updated: ${text}`,
    );
  }
  if (kind !== 'healthy') return { state, text: `${node} runs version ${version}. ${text}` };
  if (healthy < rules.settleMilliseconds || regressed > 0 || !isWhole(observation))
    return { state, text: describeTurn(turn) };
  return { state: { ...state, turn: null }, text: `${node} runs version ${version}.` };
}

export function conditionOf(observation: RolloutObservation, turn: Turn): Condition {
  const { machines, health = [], foreign = {} } = observation;
  const own = machines.find(({ name }) => name === turn.node);
  const offline = machines.filter(({ isOnline }) => !isOnline).map(({ name }) => name);
  const lost = offline.find((name) => name !== turn.node && !turn.before?.offline.includes(name));
  // A large cluster is highly available without this machine, but the new version may be why it is offline.
  if (!own?.isOnline || own.system === null) {
    return { kind: isWhole(observation) ? 'offline' : 'excused', text: 'It is offline.' };
  }
  // A witness runs no part of the application, so its version cannot be the cause of a regression.
  if (own.isWitness) return { kind: 'healthy', text: '' };
  const unproven = explainUnproven(observation, own.system);
  if (unproven !== null) return { kind: 'unknown', text: unproven };
  // A leader with an earlier version records nothing, so there is nothing to compare.
  if (turn.before === undefined) return { kind: 'healthy', text: '' };
  if (health === null) return { kind: 'unknown', text: 'The health of the site is not known yet.' };
  // A workload that somebody else has created or changed meanwhile has never worked in this form.
  const worse = findRegressions(turn.before.baseline, health).filter(
    ({ subject }) => foreign[subject] === turn.before?.foreign?.[subject],
  );
  const ofUplink = new Set(worse.filter(({ isOfUplink }) => isOfUplink).map(({ subject }) => subject));
  const counted = worse.filter(({ subject }) => !ofUplink.has(subject));
  // An application that cannot pull its image proves nothing, but the next restart could end its last pod.
  const named = counted.length > 0 ? counted : worse.filter(({ namespace }) => namespace !== '');
  const text = named
    .slice(0, maxNamedProblems)
    .map(({ title, redactedTitle }) => redactedTitle ?? title)
    .join(' ');
  if (named.length === 0) return { kind: 'healthy', text };
  if (counted.length === 0) return { kind: 'unknown', text: `${text} The uplink may be the cause.` };
  if (lost !== undefined)
    return { kind: 'excused', text: `${text} The cause may be that ${lost} is offline.` };
  return { kind: observation.hasJustStarted ? 'unknown' : 'regressed', text };
}

/** A repair may begin in a cluster that is not highly available, and must also be able to end there. */
function isWhole({ state, machines, isHighlyAvailable }: RolloutObservation): boolean {
  const before = state.turn?.before?.offline ?? [];
  const isAsBefore =
    before.length > 0 && machines.every(({ name, isOnline }) => isOnline || before.includes(name));
  return !isRedundant(machines) || isHighlyAvailable || isAsBefore;
}
