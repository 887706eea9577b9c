/**
 * Checks changes of a job's status. Any controller can write the status (see `managedBy`), and clients that
 * wait for the job rely on it. Most rules apply only if the fields that they check have changed.
 * (pkg/apis/batch/validation, pkg/registry/batch/job) Pure.
 */

import type { Job, JobStatus } from '../../../api/schemas/generated/types/api-batch-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { duplicate, invalidAsWhole, invalidValue, required } from '../field-errors.ts';
import { checkAllNotNegative, inList, isSame, repeatTest, when } from '../meta/field-checks.ts';
import { commonIndex, countIndexes } from './index-intervals.ts';
import { type Change, checkConditions, hasChanged, hasCondition, isFinished } from './job-conditions.ts';

export function checkJobStatus(next: Job, old: Job): FieldError[] {
  const change = { spec: next.spec ?? {}, next: next.status ?? {}, old: old.status ?? {} };
  return [
    ...checkAllNotNegative(change.next, 'status', 'active', 'succeeded', 'failed', 'ready', 'terminating'),
    ...checkUncounted(change.next),
    ...checkConditions(change),
    ...checkTimes(change),
    ...checkFinished(change),
    ...checkIndexes(change),
    ...checkGoneBack(change),
  ];
}

function isFinishedChanged({ next, old }: Change): boolean {
  return isFinished(next) !== isFinished(old);
}

function checkUncounted({ uncountedTerminatedPods: uncounted }: JobStatus): FieldError[] {
  const repeats = repeatTest();
  return (['succeeded', 'failed'] as const).flatMap((name) =>
    inList(uncounted?.[name], `status.uncountedTerminatedPods.${name}`, (uid, at) => {
      if (uid === '') return [invalidValue(at, uid, 'must not be empty')];
      return when(repeats(uid), duplicate(at, uid));
    }),
  );
}

function checkTimes(change: Change): FieldError[] {
  const { next } = change;
  const { startTime, completionTime } = next;
  const ofCompletion = hasChanged(change, 'Complete', 'completionTime');
  const field = 'status.completionTime';
  const wrong = (why: string): FieldError => invalidValue(field, completionTime ?? '', why);
  return [
    ...(ofCompletion && completionTime && !hasCondition(next, 'Complete')
      ? [wrong('cannot set completionTime when there is no Complete=True condition')]
      : []),
    ...when(
      ofCompletion && !completionTime && hasCondition(next, 'Complete'),
      required(field, 'completionTime is required for Complete jobs'),
    ),
    ...(hasChanged(change, 'startTime', 'completionTime') &&
    startTime &&
    completionTime &&
    completionTime < startTime
      ? [wrong('completionTime cannot be set before startTime')]
      : []),
  ];
}

function checkFinished(change: Change): FieldError[] {
  const { next, spec } = change;
  // A suspended job with `completions: 0` finishes without ever starting a pod.
  const isEmpty = spec.suspend === true && spec.completions === 0;
  const { active = 0, terminating = 0, ready = 0, uncountedTerminatedPods: uncounted } = next;
  const asked = (...names: readonly (keyof JobStatus)[]): boolean =>
    isFinished(next) && (isFinishedChanged(change) || hasChanged(change, ...names));
  const hasUncounted = (uncounted?.succeeded ?? []).length + (uncounted?.failed ?? []).length > 0;
  return [
    ...when(
      asked('active') && active > 0,
      invalidValue('status.active', active, 'active>0 is invalid for finished job'),
    ),
    ...when(
      asked('startTime') && !next.startTime && !isEmpty,
      required('status.startTime', 'startTime is required for finished job'),
    ),
    ...when(
      asked('uncountedTerminatedPods') && hasUncounted,
      invalidValue(
        'status.uncountedTerminatedPods',
        uncounted,
        'uncountedTerminatedPods needs to be empty for finished job',
      ),
    ),
    ...when(
      asked('terminating') && terminating > 0,
      invalidValue('status.terminating', terminating, 'terminating>0 is invalid for finished job'),
    ),
    ...when(
      hasChanged(change, 'ready', 'active') && ready > active,
      invalidValue('status.ready', ready, 'cannot set more ready pods than active'),
    ),
  ];
}

function checkIndexes(change: Change): FieldError[] {
  const { spec, next } = change;
  const { completedIndexes: completed = '', failedIndexes: failed } = next;
  const { completions } = spec;
  const hasFailed = failed !== undefined && failed !== null;
  const [ofCompleted, ofFailed] = [
    hasChanged(change, 'completedIndexes'),
    hasChanged(change, 'failedIndexes'),
  ];
  const [atCompleted, atFailed] = ['status.completedIndexes', 'status.failedIndexes'];
  const hasLimit = (spec.backoffLimitPerIndex ?? null) !== null;
  const hasCompletions = completions !== undefined && completions !== null;
  const read = (text: string, field: string, name: string): FieldError[] => {
    const counted = countIndexes(text, completions ?? 0);
    return when(typeof counted === 'string', invalidValue(field, text, `error parsing ${name}: ${counted}`));
  };
  const common = hasCompletions && hasFailed ? commonIndex(completed, failed, completions) : null;
  return [
    ...(ofCompleted && hasCompletions ? read(completed, atCompleted, 'completedIndexes') : []),
    ...(ofFailed && hasCompletions && hasLimit && hasFailed ? read(failed, atFailed, 'failedIndexes') : []),
    ...when(
      ofCompleted && completed !== '' && spec.completionMode !== 'Indexed',
      invalidValue(
        atCompleted,
        completed,
        'cannot set non-empty completedIndexes when non-indexed completion mode',
      ),
    ),
    ...when(
      ofFailed && hasFailed && !hasLimit,
      invalidValue(atFailed, failed, 'cannot set non-null failedIndexes when backoffLimitPerIndex is null'),
    ),
    ...when(
      (ofFailed || ofCompleted) && common !== null,
      invalidValue(atFailed, failed, `failedIndexes and completedIndexes overlap at index: ${common}`),
    ),
  ];
}

/**
 * Checks that an update does not remove final conditions, decrease counters or change the completion time.
 * The start time can change only while the job is suspended, and when it is resumed.
 */
function checkGoneBack(change: Change): FieldError[] {
  const { spec, next, old } = change;
  const terminal = (['Failed', 'Complete', 'FailureTarget'] as const).filter(
    (type) => hasCondition(old, type) && !hasCondition(next, type),
  );
  // An indexed job whose completions equal its parallelism can shrink, so `succeeded` may decrease.
  const isElastic = spec.completionMode === 'Indexed' && isSame(spec.completions, spec.parallelism);
  const counters = isElastic ? (['failed'] as const) : (['failed', 'succeeded'] as const);
  const isMoved = Boolean(next.completionTime && old.completionTime) && hasChanged(change, 'completionTime');
  // Compare the conditions, because `spec.suspend` changes before the controller writes the status.
  const isResuming = hasCondition(old, 'Suspended') && hasCondition(next, 'Suspended', 'False');
  const words = (why: string): FieldError => invalidAsWhole('status.conditions', why);
  return [
    ...terminal.map((type) => words(`cannot disable the terminal ${type}=True condition`)),
    ...counters
      .filter((name) => (next[name] ?? 0) < (old[name] ?? 0))
      .map((name) => invalidValue(`status.${name}`, next[name] ?? 0, `cannot decrease the ${name} counter`)),
    ...when(
      isMoved,
      invalidValue('status.completionTime', next.completionTime ?? '', 'completionTime cannot be mutated'),
    ),
    ...when(
      Boolean(old.startTime) && hasChanged(change, 'startTime') && spec.suspend !== true && !isResuming,
      required('status.startTime', 'startTime cannot be removed for unsuspended job'),
    ),
    ...(hasCondition(old, 'SuccessCriteriaMet') && !hasCondition(next, 'SuccessCriteriaMet')
      ? [words('cannot disable the SuccessCriteriaMet=True condition')]
      : []),
    ...(hasCondition(old, 'Complete') &&
    !hasCondition(old, 'SuccessCriteriaMet') &&
    hasCondition(next, 'SuccessCriteriaMet')
      ? [words('cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions')]
      : []),
  ];
}
