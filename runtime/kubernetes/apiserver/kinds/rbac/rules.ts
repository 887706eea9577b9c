/** Checks the rules of a role. (pkg/apis/rbac/validation/validation.go) Pure. */

import type { PolicyRule } from '../../../api/schemas/generated/types/api-rbac-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidShown, required } from '../field-errors.ts';
import { inList, when } from '../meta/field-checks.ts';
import { goText } from '../meta/go-syntax.ts';

export function checkRules(
  rules: readonly PolicyRule[] | null | undefined,
  { isNamespaced }: { readonly isNamespaced: boolean },
): FieldError[] {
  return inList(rules, 'rules', (rule, field) => [
    ...when(isNone(rule.verbs), required(`${field}.verbs`, 'verbs must contain at least one value')),
    ...(isNone(rule.nonResourceURLs) ? checkResources(rule, field) : checkPaths(rule, isNamespaced, field)),
  ]);
}

function checkPaths(rule: PolicyRule, isNamespaced: boolean, field: string): FieldError[] {
  const [at, shown] = [`${field}.nonResourceURLs`, goText(rule.nonResourceURLs)];
  const isMixed = ![rule.apiGroups, rule.resources, rule.resourceNames].every(isNone);
  const mixed = 'rules cannot apply to both regular resources and non-resource URLs';
  return [
    ...when(isNamespaced, invalidShown(at, shown, 'namespaced rules cannot apply to non-resource URLs')),
    ...when(isMixed, invalidShown(at, shown, mixed)),
  ];
}

function checkResources(rule: PolicyRule, field: string): FieldError[] {
  const noGroup = 'resource rules must supply at least one api group';
  const noResource = 'resource rules must supply at least one resource';
  return [
    ...when(isNone(rule.apiGroups), required(`${field}.apiGroups`, noGroup)),
    ...when(isNone(rule.resources), required(`${field}.resources`, noResource)),
  ];
}

function isNone(list: readonly string[] | undefined | null): boolean {
  return (list ?? []).length === 0;
}
