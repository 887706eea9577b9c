/** Roles, cluster roles, and their bindings. (pkg/apis/rbac, pkg/registry/rbac) Pure. */
import { pathSegment } from '../../../api/objects/name-rules.ts';
import type {
  ClusterRole,
  ClusterRoleBinding,
  PolicyRule,
  Role,
  RoleBinding,
} from '../../../api/schemas/generated/types/api-rbac-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { inList, when } from '../meta/field-checks.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';
import { checkBinding, checkRoleKept, setBindingDefaults } from './bindings.ts';

const flags = { name: pathSegment, createsOnUpdate: true };

export const roles = kindStrategy<Role>({
  ...flags,
  check: ({ rules }) => checkRules(rules, { isNamespaced: true }),
});

export const clusterRoles = kindStrategy<ClusterRole>({
  ...flags,
  check: (role) => [...checkRules(role.rules, { isNamespaced: false }), ...checkAggregation(role)],
});

export const roleBindings = kindStrategy<RoleBinding>({
  ...flags,
  setDefaults: setBindingDefaults,
  check: (binding) => checkBinding(binding, { kinds: ['Role', 'ClusterRole'], isNamespaced: true }),
  checkUpdate: checkRoleKept,
});

export const clusterRoleBindings = kindStrategy<ClusterRoleBinding>({
  ...flags,
  setDefaults: setBindingDefaults,
  check: (binding) => checkBinding(binding, { kinds: ['ClusterRole'], isNamespaced: false }),
  checkUpdate: checkRoleKept,
});

function checkAggregation({ aggregationRule }: ClusterRole): FieldError[] {
  if (!aggregationRule) return [];
  const selectors = aggregationRule.clusterRoleSelectors ?? [];
  const field = 'aggregationRule.clusterRoleSelectors';
  const none = 'at least one clusterRoleSelector required if aggregationRule is non-nil';
  return [
    ...when(selectors.length === 0, required(field, none)),
    ...inList(selectors, field, (selector, at) => checkLabelSelector(selector, at)),
  ];
}

/** Checks the rules of a role. (pkg/apis/rbac/validation/validation.go) */
function checkRules(
  rules: readonly PolicyRule[] | null | undefined,
  { isNamespaced }: { readonly isNamespaced: boolean },
): FieldError[] {
  return inList(rules, 'rules', (rule, field) => [
    ...when(isNone(rule.verbs), required(`${field}.verbs`, 'verbs must contain at least one value')),
    ...(isNone(rule.nonResourceURLs) ? checkResources(rule, field) : checkPaths(rule, isNamespaced, field)),
  ]);
}

function checkPaths(rule: PolicyRule, isNamespaced: boolean, field: string): FieldError[] {
  const [at, urls] = [`${field}.nonResourceURLs`, rule.nonResourceURLs];
  const isMixed = ![rule.apiGroups, rule.resources, rule.resourceNames].every(isNone);
  const mixed = 'rules cannot apply to both regular resources and non-resource URLs';
  return [
    ...when(isNamespaced, invalidValue(at, urls, 'namespaced rules cannot apply to non-resource URLs')),
    ...when(isMixed, invalidValue(at, urls, mixed)),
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
