/** RBAC rules, and whether a rule allows a request. (pkg/apis/rbac/v1/evaluation_helpers.go) Pure. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt, stringsAt } from '../../api/objects/read-path.ts';
import type { Attributes } from './attributes.ts';

/** An `rbac/v1.PolicyRule`. Missing lists are empty. */
export interface PolicyRule {
  readonly verbs: readonly string[];
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  /** Empty if the rule applies to all names. */
  readonly resourceNames: readonly string[];
  readonly nonResourceURLs: readonly string[];
}

/** The rules of a Role or a ClusterRole. */
export function rulesOf(role: ApiObject): readonly PolicyRule[] {
  return listAt(role, 'rules').map((rule) => ({
    verbs: stringsAt(rule, 'verbs'),
    apiGroups: stringsAt(rule, 'apiGroups'),
    resources: stringsAt(rule, 'resources'),
    resourceNames: stringsAt(rule, 'resourceNames'),
    nonResourceURLs: stringsAt(rule, 'nonResourceURLs'),
  }));
}

/** The rule as it is stored, without empty lists. */
export function writeRule(rule: PolicyRule): Readonly<Record<string, readonly string[]>> {
  const { verbs, apiGroups, resources, resourceNames, nonResourceURLs } = rule;
  const entries = Object.entries({ apiGroups, nonResourceURLs, resourceNames, resources });
  return { ...Object.fromEntries(entries.filter(([, list]) => list.length > 0)), verbs };
}

export function allows(rule: PolicyRule, attributes: Attributes): boolean {
  const { verbs } = rule;
  if (!verbs.includes('*') && !verbs.includes(attributes.verb)) return false;
  if (attributes.kind === 'nonResource') {
    return rule.nonResourceURLs.some((pattern) => coversPath(pattern, attributes.path));
  }
  const { group, resource, subresource, name } = attributes;
  return (
    (rule.apiGroups.includes('*') || rule.apiGroups.includes(group)) &&
    hasResource(rule.resources, resource, subresource) &&
    (rule.resourceNames.length === 0 || rule.resourceNames.includes(name))
  );
}

/** A star is a wildcard only at the end of a pattern. */
export function coversPath(pattern: string, path: string): boolean {
  if (pattern === '*' || pattern === path) return true;
  if (!pattern.endsWith('*')) return false;
  let end = pattern.length;
  while (pattern[end - 1] === '*') end -= 1;
  return path.startsWith(pattern.slice(0, end));
}

/**
 * `*` matches all resources and their subresources. An entry that consists of a star, a slash and a
 * subresource matches that subresource of every resource.
 */
function hasResource(resources: readonly string[], resource: string, subresource: string): boolean {
  if (resources.includes('*')) return true;
  if (subresource === '') return resources.includes(resource);
  return resources.includes(`${resource}/${subresource}`) || resources.includes(`*/${subresource}`);
}
