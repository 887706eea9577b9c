/** Checks conditions (`metav1.Condition`). (k8s.io/apimachinery/pkg/apis/meta/v1/validation) Pure. */

import { labelKey } from '../../../api/objects/name-rules.ts';
import type { Condition } from '../../../api/schemas/generated/types/meta-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { duplicate, invalidValue, required, tooLong } from '../field-errors.ts';
import { checkName, checkOptionalOneOf, inList, repeatTest, when } from './field-checks.ts';

const maxReasonLength = 1024;
const maxMessageBytes = 32 * 1024;
const reasonPattern = /^[A-Za-z](?:[A-Za-z0-9_,:]*[A-Za-z0-9_])?$/;
const reasonWords =
  "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?')";

export function checkConditions(
  conditions: readonly Condition[] | null | undefined,
  field: string,
): FieldError[] {
  const repeats = repeatTest();
  return inList(conditions, field, (condition, at) => [
    ...when(repeats(condition.type ?? ''), duplicate(`${at}.type`, condition.type)),
    ...checkCondition(condition, at),
  ]);
}

function checkCondition(condition: Condition, field: string): FieldError[] {
  const { type = '', status = '', observedGeneration = 0, reason = '', message = '' } = condition;
  const isBelow = observedGeneration < 0;
  return [
    ...checkName(labelKey, type, `${field}.type`),
    ...checkOptionalOneOf(status, `${field}.status`, ['False', 'True', 'Unknown']),
    ...when(
      isBelow,
      invalidValue(
        `${field}.observedGeneration`,
        observedGeneration,
        'must be greater than or equal to zero',
      ),
    ),
    ...when(!condition.lastTransitionTime, required(`${field}.lastTransitionTime`, 'must be set')),
    ...checkReason(reason, `${field}.reason`),
    ...when(Buffer.byteLength(message) > maxMessageBytes, tooLong(`${field}.message`, maxMessageBytes)),
  ];
}

function checkReason(reason: string, field: string): FieldError[] {
  if (reason === '') return [required(field, 'must be set')];
  if (reason.length > maxReasonLength) return [tooLong(field, maxReasonLength)];
  return when(!reasonPattern.test(reason), invalidValue(field, reason, reasonWords));
}
