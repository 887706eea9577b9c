/** Checks taints of nodes, and tolerations of pods. (pkg/apis/core/validation) Pure. */
import { labelKey, labelValueOf } from '../../../api/objects/name-rules.ts';
import type { Taint, Toleration } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import {
  checkFilledOneOf,
  checkName,
  checkNameOnce,
  checkOneOf,
  inList,
  repeatTest,
  when,
} from '../meta/field-checks.ts';
import { goStruct } from '../meta/go-syntax.ts';

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];

export function checkTaints(taints: readonly Taint[] | undefined, field: string): readonly FieldError[] {
  const repeats = repeatTest();
  return inList(taints, field, (taint, at) => {
    const { key, value = '', effect } = taint;
    return [
      ...checkName(labelKey, key, `${at}.key`),
      ...checkNameOnce(labelValueOf, value, `${at}.value`, ';'),
      ...checkFilledOneOf(effect, `${at}.effect`, effects),
      ...when(repeats(`${key}\0${effect}`), {
        reason: 'FieldValueDuplicate',
        field: at,
        message: `Duplicate value: ${showTaint(taint)}: taints must be unique by key and effect pair`,
      }),
    ];
  });
}

export function checkTolerations(
  tolerations: readonly Toleration[] | undefined,
  field: string,
): readonly FieldError[] {
  return inList(tolerations, field, checkToleration);
}

function checkToleration(toleration: Toleration, field: string): readonly FieldError[] {
  const { key = '', operator = '', effect = '', tolerationSeconds } = toleration;
  return [
    ...(key === '' ? [] : checkName(labelKey, key, `${field}.key`)),
    ...when(
      key === '' && operator !== 'Exists',
      invalidValue(
        `${field}.operator`,
        operator,
        'operator must be Exists when `key` is empty, which means "match all values and all keys"',
      ),
    ),
    ...when(
      tolerationSeconds !== undefined && effect !== 'NoExecute',
      invalidValue(`${field}.effect`, effect, "effect must be 'NoExecute' when `tolerationSeconds` is set"),
    ),
    ...checkOperator(toleration, `${field}.operator`),
    ...(effect === '' ? [] : checkOneOf(effect, `${field}.effect`, effects)),
  ];
}

function checkOperator({ operator = '', value = '' }: Toleration, field: string): readonly FieldError[] {
  if (operator === '' || operator === 'Equal') return checkNameOnce(labelValueOf, value, field, ';');
  if (operator !== 'Exists') return checkOneOf(operator, field, ['Equal', 'Exists']);
  return when(value !== '', invalidValue(field, value, "value must be empty when `operator` is 'Exists'"));
}

function showTaint({ key, value = '', effect, timeAdded }: Taint): string {
  return goStruct({ Key: key, Value: value, Effect: effect, TimeAdded: timeAdded });
}
