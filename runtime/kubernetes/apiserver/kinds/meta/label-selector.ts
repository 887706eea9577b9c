/**
 * Checks label selectors (`metav1.LabelSelector`). (k8s.io/apimachinery/pkg/apis/meta/v1/validation) Pure.
 */

import { bytesOfEntries } from '../../../api/objects/metadata-rules.ts';
import { labelKey, labelValueOf } from '../../../api/objects/name-rules.ts';
import type { LabelSelector } from '../../../api/schemas/generated/types/meta-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { forbiddenField, invalidValue, required, tooLong } from '../field-errors.ts';
import { checkName, inList, when } from './field-checks.ts';

/** @param selector may be absent */
export function checkLabelSelector(selector: LabelSelector | null | undefined, field: string): FieldError[] {
  return [
    ...checkLabels(selector?.matchLabels ?? {}, `${field}.matchLabels`),
    ...inList(selector?.matchExpressions, `${field}.matchExpressions`, ({ key, operator, values }, at) => [
      ...checkSelectorOperator(operator ?? '', values ?? [], at),
      ...checkName(labelKey, key, `${at}.key`),
      ...inList(values, `${at}.values`, (value, place) => checkName(labelValueOf, value, place)),
    ]),
  ];
}

export function checkLabels(labels: Readonly<Record<string, string>>, field: string): FieldError[] {
  return Object.entries(labels).flatMap(([key, value]) => [
    ...labelKey(key).map((why) => invalidValue(field, key, why)),
    ...labelValueOf(value).map((why) => invalidValue(field, value, why)),
  ]);
}

export function checkSelectorOperator(
  operator: string,
  values: readonly string[],
  field: string,
): FieldError[] {
  switch (operator) {
    case 'In':
    case 'NotIn':
      if (values.length > 0) return [];
      return [required(`${field}.values`, "must be specified when `operator` is 'In' or 'NotIn'")];
    case 'Exists':
    case 'DoesNotExist':
      if (values.length === 0) return [];
      return [
        forbiddenField(
          `${field}.values`,
          "may not be specified when `operator` is 'Exists' or 'DoesNotExist'",
        ),
      ];
    default:
      return [invalidValue(`${field}.operator`, operator, 'not a valid selector operator')];
  }
}

const maxAnnotationBytes = 256 * 1024;

export function checkAnnotations(annotations: Readonly<Record<string, string>>, field: string): FieldError[] {
  return [
    ...Object.keys(annotations).flatMap((key) =>
      labelKey(key.toLowerCase()).map((why) => invalidValue(field, key, why)),
    ),
    ...when(bytesOfEntries(annotations) > maxAnnotationBytes, tooLong(field, maxAnnotationBytes)),
  ];
}
