/** Joins the verdicts of the application's trial to the rollout's list of failed versions. Pure. */
import { compareVersions } from '../../base/version-order.ts';
import { chooseList } from '../manifests/read/choose-list.ts';
import type { TrialRequest, Verdict } from '../manifests/state/verdicts.ts';
import type { SystemFacts } from '../nodes/system-facts.ts';
import type { RolloutObservation } from './observation.ts';
import type { RolloutState } from './state.ts';
import { type Failure, wholeSite } from './turn.ts';

type Release = Pick<SystemFacts, 'name' | 'version'>;
interface Seen extends Pick<RolloutObservation, 'state' | 'verdicts'> {
  readonly machines: readonly { readonly system: SystemFacts | null }[];
}

/** After a request to retry, the trial gets this long to forget its verdicts. */
const retryMilliseconds = 120_000;

export function verdictOn(verdicts: Seen['verdicts'], { name, version }: Release): Verdict | undefined {
  return verdicts.find(({ origin }) => origin === `${name} ${version}`);
}

function isFailure({ outcome }: Verdict): boolean {
  return outcome === 'undoing' || outcome === 'undone' || outcome === 'stopped';
}

export function siteFailureOf({ failures }: RolloutState, version: string | undefined): Failure | undefined {
  return failures.find((one) => one.node === wholeSite && one.version === version);
}

/** The trial keeps only its last verdicts, so a failure stays in the state when its verdict disappears. */
export function withVerdicts(observation: RolloutObservation): RolloutState {
  const { state, machines, verdicts, times } = observation;
  const ofImages = verdicts.flatMap((verdict) => {
    const [name, version = ''] = verdict.origin.split(' ');
    return machines.some(({ system }) => system?.name === name) ? { ...verdict, version } : [];
  });
  if (state.retrying !== null) {
    const isAwaited = ofImages.some(
      (one) => isFailure(one) && ['', one.version].includes(state.retrying ?? ''),
    );
    if (isAwaited && (times?.retry ?? 0) < retryMilliseconds) return state;
    return withVerdicts({ ...observation, state: { ...state, retrying: null } });
  }
  let { failures } = state;
  for (const verdict of ofImages) {
    const { version, reason } = verdict;
    const known = siteFailureOf(state, version);
    const others = failures.filter((one) => one.node !== wholeSite || one.version !== version);
    const isAnswered = known?.kind === 'rejected';
    if (!isFailure(verdict) && isAnswered) failures = others;
    if (isFailure(verdict) && !isOvertaken(machines, version) && !(isAnswered && known.reason === reason))
      failures = others.concat({ kind: 'rejected', version, node: wholeSite, reason });
  }
  return failures === state.failures ? state : { ...state, failures };
}

/** Whether all machines run a later version. */
export function isOvertaken(machines: Seen['machines'], version: string): boolean {
  return machines.every(({ system }) => system === null || compareVersions(system.version, version) > 0);
}

/** Returns sentences while the application of this version has not passed its trial; otherwise null. */
export function explainUnproven(
  { machines, verdicts }: Omit<Seen, 'state'>,
  release: Release,
): string | null {
  const verdict = verdictOn(verdicts, release);
  const subject = `The application of version ${release.version}`;
  const systems = machines.flatMap(({ system }) => system ?? []);
  const isSame = (one: Release | null) => one?.name === release.name && one.version === release.version;
  if (verdict?.outcome === 'passed' || !systems.some(isSame)) return null;
  if (verdict === undefined) return isSame(chooseList(systems)) ? `${subject} waits for its trial.` : null;
  const what = verdict.outcome === 'postponed' ? 'will be tried again later' : 'is on trial';
  return `${subject} ${what}. ${verdict.reason}`.trim();
}

/** Whether this release has failed, but is not undone. A stopped release passes when it becomes healthy. */
export function mayStillPass({ state, verdicts }: Omit<Seen, 'machines'>, release: Release): boolean {
  const outcome = verdictOn(verdicts, release)?.outcome ?? 'undone';
  return outcome !== 'undone' && siteFailureOf(state, release.version) !== undefined;
}

/** Whether the machines must leave this version. Without manifests, the rollout's own finding decides. */
export function isUndone({ state, verdicts }: Seen, system: SystemFacts): boolean {
  const failure = siteFailureOf(state, system.version);
  if (failure === undefined) return false;
  const verdict = verdictOn(verdicts, system);
  return verdict
    ? verdict.outcome === 'undone'
    : failure.kind === 'regressed' && system.manifests === undefined;
}

/** Returns the request for a regression that the rollout has found, until the trial has answered it. */
export function undoRequest({ state, machines, verdicts }: Seen): TrialRequest | null {
  for (const { system } of machines) {
    const failure = siteFailureOf(state, system?.version);
    const verdict = system && verdictOn(verdicts, system);
    if (failure?.kind === 'regressed' && verdict)
      return { id: failure.undoId, action: 'undo', origin: verdict.origin, reason: failure.reason };
  }
  return null;
}
