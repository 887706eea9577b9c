/** Decides the end of a turn: what worked before must work with the new version too. Pure. */
import type { Problem } from '../../base/problems/problem.ts';
import { findRegressions } from '../problems/regressions.ts';
import { isRedundant, type RolloutObservation } from './observation.ts';
import { deservesSecondRound } from './second-round.ts';
import { explainUnproven, siteFailureOf } from './site-failures.ts';
import {
  absenceOf,
  describeTurn,
  endTurn,
  explainFailure,
  fail,
  returnLimitMilliseconds,
  type Step,
} from './step.ts';
import { type Turn, type TurnIn, wholeSite } from './turn.ts';

/**
 * `excused`: something is wrong, but another machine's absence may be the cause. `pending`: the verdict waits
 * for a trial, a start or the uplink. `unknown`: the health cannot be read, or cannot be compared.
 */
export interface Condition {
  readonly kind: 'healthy' | 'regressed' | 'excused' | 'offline' | 'pending' | 'unknown';
  /** Sentences that say what the turn waits for. */
  readonly text: string;
  /** With `regressed`: the problems that count against the version. */
  readonly regressions?: readonly Problem[];
}

/** A version fails when the site was worse than before for this much longer than it was well. */
const regressionLimitMilliseconds = 900_000;
const maxNamedProblems = 3;
const secondRoundNote =
  ' That workload is not in the image, so the version gets one more round after the machines have left it.';
const heldAdvice = ' If the version is not the cause, let the next machine follow: trivet update resume';

export function settle(observation: RolloutObservation, turn: TurnIn<'settle'>): Step {
  const { state, times = {}, rules, phaseMilliseconds } = observation;
  const { node, version } = turn;
  const { healthy = 0, regressed = 0, offline = 0 } = times;
  const failure = siteFailureOf(state, version);
  if (failure !== undefined) return endTurn(state, explainFailure(failure));
  const { kind, text, regressions = [] } = conditionOf(observation, turn);
  if (kind === 'offline' && offline > returnLimitMilliseconds) {
    const reason = 'The machine started the new version, but has been offline for an hour since.';
    return fail(state, absenceOf(state, turn, reason));
  }
  const limitMilliseconds = Math.max(regressionLimitMilliseconds, observation.trialMilliseconds ?? 0);
  if (kind === 'regressed' && regressed >= limitMilliseconds) {
    const undoId = `rollout ${version} ${node} ${state.requestNumber}`;
    const reason = `This worked before ${node} was updated: ${text}`;
    const failure = { kind, version, node: wholeSite, undoId, reason };
    if (!deservesSecondRound(state, turn, regressions)) return fail(state, failure);
    const doubts = [...state.doubts, { version, isRetried: false }];
    return fail({ ...state, doubts }, { ...failure, reason: reason + secondRoundNote });
  }
  const isHeld = kind === 'unknown' && phaseMilliseconds >= limitMilliseconds && !observation.hasJustStarted;
  const next = isHeld === turn.isHeld ? state : { ...state, turn: { ...turn, isHeld } };
  if (kind !== 'healthy')
    return { state: next, text: `${node} runs version ${version}. ${text}${isHeld ? heldAdvice : ''}` };
  if (healthy < rules.settleMilliseconds || regressed > 0 || !isWhole(observation, turn))
    return { state: next, text: describeTurn(turn) };
  return endTurn(state, `${node} runs version ${version}.`);
}

export function conditionOf(observation: RolloutObservation, turn: Turn): Condition {
  const { machines, health, foreign = {} } = observation;
  const { before } = turn;
  const own = machines.find(({ name }) => name === turn.node);
  const offline = machines.filter(({ isOnline }) => !isOnline).map(({ name }) => name);
  const lost = offline.find((name) => name !== turn.node && !offlineBefore(turn).includes(name));
  // A large cluster is highly available without this machine, but the new version may be why it is offline.
  if (!own?.isOnline || own.system === null) {
    return { kind: isWhole(observation, turn) ? 'offline' : 'excused', text: 'It is offline.' };
  }
  // A witness runs no part of the application, so its version cannot be the cause of a regression.
  if (own.isWitness) return { kind: 'healthy', text: '' };
  const unproven = explainUnproven(observation, own.system);
  if (unproven !== null) return { kind: 'pending', text: unproven };
  if (health === null) return { kind: 'unknown', text: 'The health of the site is not known yet.' };
  // A workload that somebody else has created or changed meanwhile has never worked in this form.
  const worse = findRegressions(before === 'unknown' ? {} : before.baseline, health).filter(
    ({ subject }) => before === 'unknown' || foreign[subject] === before.foreign[subject],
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
  if (before === 'unknown')
    return { kind: 'unknown', text: `${text} It is not known whether this worked before.` };
  if (counted.length === 0) return { kind: 'pending', text: `${text} The uplink may be the cause.` };
  if (lost !== undefined)
    return { kind: 'excused', text: `${text} The cause may be that ${lost} is offline.` };
  return { kind: observation.hasJustStarted ? 'pending' : 'regressed', text, regressions: counted };
}

/** A repair may begin in a cluster that is not highly available, and must also be able to end there. */
function isWhole({ machines, isHighlyAvailable }: RolloutObservation, turn: Turn): boolean {
  const before = offlineBefore(turn);
  const isAsBefore =
    before.length > 0 && machines.every(({ name, isOnline }) => isOnline || before.includes(name));
  return !isRedundant(machines) || isHighlyAvailable || isAsBefore;
}

function offlineBefore({ before }: Turn): readonly string[] {
  return before === 'unknown' ? [] : before.offline;
}
