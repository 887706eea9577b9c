/**
 * Gives a version a second round if only bystanders have failed it: workloads that are not in the image. The
 * new system may be the cause, so the machines return first. A bystander that stays broken without the
 * version is then in the second round's baseline, and one that breaks again fails it for good. Pure.
 */
import type { Problem } from '../../base/problems/problem.ts';
import type { TrialRequest } from '../manifests/state/verdicts.ts';
import { isOfWorkload } from '../problems/application-problems.ts';
import type { RolloutObservation } from './observation.ts';
import { siteFailureOf } from './site-failures.ts';
import type { RolloutState } from './state.ts';
import type { Step } from './step.ts';
import type { Turn } from './turn.ts';

/** A bystander that the version has broken gets this long to recover, or the second round would excuse it. */
const recoveryMilliseconds = 900_000;

export function deservesSecondRound(
  { doubts }: RolloutState,
  { version, before, isByHand }: Turn,
  regressions: readonly Problem[],
): boolean {
  if (before === 'unknown' || isByHand || doubts.some((one) => one.version === version)) return false;
  const workloads = regressions.filter(isOfWorkload);
  return workloads.length > 0 && workloads.every(({ subject }) => subject in before.foreign);
}

/** Returns the failed versions that still get their second round. */
export function doubtedVersions(state: RolloutState): readonly string[] {
  return state.doubts.flatMap(({ version, isRetried }) =>
    !isRetried && siteFailureOf(state, version) ? version : [],
  );
}

/** Returns a doubted version that all machines have left. */
export function leftVersion({ state, machines }: RolloutObservation): string | undefined {
  return doubtedVersions(state).find((version) =>
    machines.every(({ system }) => system?.version !== version),
  );
}

/** Does what `--retry` does. Returns null while no second round is due. */
export function beginSecondRound(observation: RolloutObservation): Step | null {
  const { state, times } = observation;
  const version = leftVersion(observation);
  if (version === undefined || (times?.doubt ?? 0) < recoveryMilliseconds) return null;
  const failure = siteFailureOf(state, version);
  return {
    state: {
      ...state,
      failures: state.failures.filter((one) => one !== failure),
      doubts: state.doubts.map((one) => (one.version === version ? { version, isRetried: true } : one)),
      retrying: version,
      requestNumber: state.requestNumber + 1,
    },
    text: `Version ${version} gets its second round.`,
  };
}

/** Asks the application's trial to forget its verdict, until it has done so. */
export function secondRoundRequest({ state, verdicts }: RolloutObservation): TrialRequest | null {
  const { retrying, doubts, requestNumber } = state;
  const verdict = verdicts.find(({ origin }) => origin.endsWith(` ${retrying}`));
  return verdict && doubts.some(({ version }) => version === retrying)
    ? {
        id: `rollout retry ${retrying} ${requestNumber}`,
        action: 'retry',
        origin: verdict.origin,
        reason: '',
      }
    : null;
}
