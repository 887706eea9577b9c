/**
 * Refuses job conditions that exclude each other, such as `Complete` and `Failed`. Also refuses a condition
 * whose prerequisite is missing, such as `Failed` without `FailureTarget`.
 * (pkg/apis/batch/validation/validation.go) Pure.
 */
import type { JobSpec, JobStatus } from '../../../api/schemas/generated/types/api-batch-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidAsWhole } from '../field-errors.ts';
import { isSame } from '../meta/field-checks.ts';

export interface Change {
  readonly spec: Partial<JobSpec>;
  readonly next: JobStatus;
  readonly old: JobStatus;
}

export function checkConditions(change: Change): FieldError[] {
  const { spec, next } = change;
  const ofComplete = hasChanged(change, 'Complete');
  const wrong: readonly (readonly [boolean, string])[] = [
    [
      (ofComplete || hasChanged(change, 'Failed')) &&
        hasCondition(next, 'Complete') &&
        hasCondition(next, 'Failed'),
      'cannot set Complete=True and Failed=true conditions',
    ],
    [
      (ofComplete || hasChanged(change, 'FailureTarget')) &&
        hasCondition(next, 'Complete') &&
        hasCondition(next, 'FailureTarget'),
      'cannot set Complete=True and FailureTarget=true conditions',
    ],
    [
      hasChanged(change, 'Failed', 'FailureTarget') &&
        hasCondition(next, 'Failed') &&
        !hasCondition(next, 'FailureTarget'),
      'cannot set Failed=True condition without the FailureTarget=true condition',
    ],
    [
      hasChanged(change, 'Complete', 'SuccessCriteriaMet') &&
        hasCondition(next, 'Complete') &&
        !hasCondition(next, 'SuccessCriteriaMet'),
      'cannot set Complete=True condition without the SuccessCriteriaMet=true condition',
    ],
    [
      hasCondition(next, 'SuccessCriteriaMet') && hasCondition(next, 'Failed'),
      'cannot set SuccessCriteriaMet=True and Failed=true conditions',
    ],
    [
      hasCondition(next, 'SuccessCriteriaMet') && hasCondition(next, 'FailureTarget'),
      'cannot set SuccessCriteriaMet=True and FailureTarget=true conditions',
    ],
    [
      Boolean(spec.successPolicy) &&
        !hasCondition(next, 'SuccessCriteriaMet') &&
        hasCondition(next, 'Complete'),
      'cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True',
    ],
  ];
  return wrong.filter(([isWrong]) => isWrong).map(([, why]) => invalidAsWhole('status.conditions', why));
}

type Condition = 'Complete' | 'Failed' | 'FailureTarget' | 'SuccessCriteriaMet' | 'Suspended';

export function hasCondition(
  { conditions }: JobStatus,
  type: Condition,
  status: 'True' | 'False' = 'True',
): boolean {
  return (conditions ?? []).some((condition) => condition.type === type && condition.status === status);
}

export function isFinished(status: JobStatus): boolean {
  return hasCondition(status, 'Complete') || hasCondition(status, 'Failed');
}

export function hasChanged(
  { next, old }: Change,
  ...names: readonly (keyof JobStatus | Condition)[]
): boolean {
  return names.some((name) =>
    /^[A-Z]/.test(name)
      ? hasCondition(next, name as Condition) !== hasCondition(old, name as Condition)
      : !isSame(next[name as keyof JobStatus], old[name as keyof JobStatus]),
  );
}
