/** Describes the site for the trial of a release, and finds what counts against the release. Pure. */

import type { Problem } from '../../../base/problems/problem.ts';
import { findRegressions } from '../../problems/regressions.ts';
import type { Handover } from '../handover/record.ts';
import type { ReleaseRecord, Snapshots, TrialState, Watch } from '../state/state.ts';
import type { TrialRequest } from '../state/verdicts.ts';

/** A problem of the site, or a part of the release that is not complete yet. */
export interface Finding extends Pick<Problem, 'subject' | 'severity' | 'title' | 'isOfUplink'> {
  readonly advice?: string;
  /** Whether waiting cannot help, as after a Job has used up its attempts. */
  readonly isFinal?: boolean;
}

/** The state of the release that is applied. */
export interface ReleaseLook {
  readonly findings: readonly Finding[];
  /** The subjects of the findings that are about no object and no check of the release. */
  readonly bystanders: readonly string[];
  /** The custom objects that an undo has left, because they may stand for data. */
  readonly spared: readonly string[];
  /** Grows with each pod that becomes ready. */
  readonly progress: number;
  /** A hash of the workloads' templates. When it changes, `progress` begins again with the new pods. */
  readonly templates: string;
  readonly succeededTasks: number;
  readonly dropsObjects: boolean;
  /** Whether something is visibly at work, such as a pull, an init container or a Job. */
  readonly isWorking: boolean;
  /** The longest `progressDeadlineSeconds` that a waiting workload's manifest names. */
  readonly deadlineSeconds: number;
  /** A Job or hook that may have changed data, such as `Job shop/migrate`; null if there is none. */
  readonly changingTask: string | null;
  readonly runningTask: string | null;
}

export interface TrialObservation extends ReleaseLook {
  /** The release that the image, source or fleet offers now. */
  readonly offered: ReleaseRecord;
  readonly request: TrialRequest | null;
  /** A sentence on why no window for releases is open. Missing if one is open, or if there are none. */
  readonly closedWindow?: string | undefined;
  readonly wallMilliseconds: number;
  /** Whether the offered release has the same objects as the release to which a rollback would lead. */
  readonly isRevert?: boolean;
  /** The time that this leader has watched since its last observation. */
  readonly elapsedSeconds: number;
  /** The time that this leader has watched in all. It is 0 at the first observation. */
  readonly ledSeconds: number;
  /** The time since this leader saw the release's work end. Null during work, and before any. */
  readonly restedSeconds: number | null;
  /** Pods get this long to start before a release is applied, because the machine may just have restarted. */
  readonly calmSeconds: number;
  /** The machines that are offline, and the outside servers that cannot be reached. */
  readonly absent: readonly string[];
  readonly foreign: Watch['foreign'];
  /** The runs of Jobs that the inventory records. */
  readonly runs: readonly string[];
  /** In the phase `prepare`: the objects that the API would refuse. Null until they are checked. */
  readonly refusals: readonly Finding[] | null;
  /** In the phase `prepare`: the workloads whose template differs from the applied release's. */
  readonly changed: readonly string[];
  /** In the phase `prepare`: the findings that must not count (`serving.ts`). */
  readonly incomparable?: readonly string[];
  /** In the phase `prepare`: a sentence about an image that a machine still lacks. */
  readonly awaitedImage: string | null;
  /** In the phase `prepare`: a sentence about the backup or the snapshots that the release waits for. */
  readonly awaitedBackup: string | null;
  /** In the phase `prepare`: the release's snapshots, when they are complete. */
  readonly snapshots?: Omit<Snapshots, 'returnsBy'> | undefined;
  /** In the phase `prepare`: the claims that get new programs. Missing if the site cannot hand them over. */
  readonly handovers?: readonly Handover[] | undefined;
}

/** A subject is an object, such as `Job shop/x`, or one aspect of it, such as `Job shop/x (manifest)`. */
export function aspectOf(
  object: string,
  aspect: 'manifest' | 'run' | 'pods' | 'template' | 'ports' | 'end',
): string {
  return `${object} (${aspect})`;
}

export function objectIn(subject: string): string {
  return subject.replace(/ \((manifest|run|pods|template|ports|end)\)$/, '');
}

/** Returns a part of the running release that gets time to start, before `release` is applied. */
export function findStarting(
  state: TrialState,
  release: ReleaseRecord,
  { findings, calmSeconds }: Pick<TrialObservation, 'findings' | 'calmSeconds'>,
): Finding | undefined {
  const isOver = state.timers.waited >= Math.min(calmSeconds, release.rules.trialSeconds);
  return isOver ? undefined : countedFindings(state, release, findings).find(({ isFinal }) => !isFinal);
}

/** Returns the findings that count against the release, the most telling one first. */
export function countedFindings(
  { baseline }: TrialState,
  { rules }: ReleaseRecord,
  findings: readonly Finding[],
): readonly Finding[] {
  const rank = ({ isFinal, severity, advice }: Finding): number =>
    (isFinal ? 4 : 0) + (severity === 'critical' ? 2 : 0) + (advice ? 1 : 0);
  return findRegressions(baseline ?? {}, findings)
    .filter(({ subject }) => !rules.ignore.includes(objectIn(subject)))
    .sort((one, other) => rank(other) - rank(one));
}

const maxNamedFindings = 3;

export function explainFindings(findings: readonly Finding[]): string {
  const distinct = [...Map.groupBy(findings, ({ subject }) => objectIn(subject)).values()].flatMap(
    ([first]) => first ?? [],
  );
  const more = distinct.length - maxNamedFindings;
  return [
    ...distinct.slice(0, maxNamedFindings).flatMap(({ title, advice }) => (advice ? [title, advice] : title)),
    ...(more > 0 ? [`Further problems: ${more}.`] : []),
  ].join(' ');
}
