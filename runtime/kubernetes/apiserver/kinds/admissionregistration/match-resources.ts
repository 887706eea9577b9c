/**
 * Defaults and checks of MatchResources, which selects the requests to which a policy or a binding applies.
 * (pkg/apis/admissionregistration) Pure.
 */
import type { MatchResources } from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { required } from '../field-errors.ts';
import { checkOneOf, inList } from '../meta/field-checks.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';
import { checkNamedRule, setRuleDefaults } from './rules.ts';

export function setMatchDefaults(match: MatchResources): MatchResources {
  const { resourceRules, excludeResourceRules } = match;
  return {
    ...match,
    matchPolicy: match.matchPolicy ?? 'Equivalent',
    namespaceSelector: match.namespaceSelector ?? {},
    objectSelector: match.objectSelector ?? {},
    ...(resourceRules ? { resourceRules: resourceRules.map(setRuleDefaults) } : {}),
    ...(excludeResourceRules ? { excludeResourceRules: excludeResourceRules.map(setRuleDefaults) } : {}),
  };
}

export function checkMatch(match: MatchResources, field: string): FieldError[] {
  const { matchPolicy, resourceRules, excludeResourceRules } = match;
  const policy = `${field}.matchPolicy`;
  return [
    ...((matchPolicy ?? null) === null
      ? [required(policy)]
      : checkOneOf(matchPolicy, policy, ['Equivalent', 'Exact'])),
    ...(['namespaceSelector', 'objectSelector'] as const).flatMap((name) => {
      const selector = match[name];
      if (!selector) return [required(`${field}.${name}`)];
      return checkLabelSelector(selector, `${field}.${name}`);
    }),
    ...inList(resourceRules, `${field}.resourceRules`, checkNamedRule),
    ...inList(excludeResourceRules, `${field}.excludeResourceRules`, checkNamedRule),
  ];
}
