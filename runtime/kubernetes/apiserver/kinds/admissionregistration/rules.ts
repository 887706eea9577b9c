/**
 * Rules that select the requests for which a webhook or policy is called.
 * (pkg/apis/admissionregistration/validation/validation.go) Pure.
 */
import { pathSegment } from '../../../api/objects/name-rules.ts';
import type {
  NamedRuleWithOperations,
  RuleWithOperations,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue, required } from '../field-errors.ts';
import {
  checkName,
  checkOneOf,
  checkOptionalOneOf,
  checkStar,
  checkUnique,
  inList,
  when,
} from '../meta/field-checks.ts';

const operations = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'];
const scopes = ['*', 'Cluster', 'Namespaced'];

export function setRuleDefaults<T extends RuleWithOperations>(rule: T): T {
  return { ...rule, scope: rule.scope ?? '*' };
}

export function checkNamedRule(rule: NamedRuleWithOperations, field: string): FieldError[] {
  const at = `${field}.resourceNames`;
  return [
    ...inList(rule.resourceNames, at, (name, each) => checkName(pathSegment, name, each)),
    ...checkUnique(rule.resourceNames, at, (name) => name),
    ...checkRule(rule, field),
  ];
}

export function checkRule(rule: RuleWithOperations, field: string): FieldError[] {
  const [asked, apiVersions] = [rule.operations ?? [], rule.apiVersions ?? []];
  return [
    ...checkFilledStar(asked, `${field}.operations`, 'operations'),
    ...inList(asked, `${field}.operations`, (operation, at) => checkOneOf(operation, at, operations)),
    ...checkFilledStar(rule.apiGroups ?? [], `${field}.apiGroups`, 'API groups'),
    ...checkFilledStar(apiVersions, `${field}.apiVersions`, 'API versions'),
    ...inList(apiVersions, `${field}.apiVersions`, (version, at) => when(version === '', required(at))),
    ...checkResources(rule.resources ?? [], `${field}.resources`),
    ...checkOptionalOneOf(rule.scope, `${field}.scope`, scopes),
  ];
}

/** Checks that the list is not empty, and that `*` is not combined with other items. */
function checkFilledStar(list: readonly string[], field: string, what: string): readonly FieldError[] {
  return list.length === 0 ? [required(field)] : checkStar(list, field, what);
}

function checkResources(resources: readonly string[], field: string): FieldError[] {
  const plain = resources.filter((resource) => resource !== '' && !resource.includes('/'));
  const wide = [...new Set(resources.filter((resource) => resource.includes('/')))];
  // Like kube-apiserver, look only at the last resource without a subresource: `*, pods` is refused, but
  // `pods, *` is accepted.
  const hasOther = plain.length > 0 && plain.at(-1) !== '*';
  const all = "if '*/*' is present, must not specify other resources";
  const some = "if '*' is present, must not specify other resources without subresources";
  const before = new Set<string>();
  return [
    ...when(resources.length === 0, required(field)),
    ...inList(resources, field, (resource, at) => {
      const covers = coversOf(resource).filter((cover) => before.has(cover));
      before.add(resource);
      if (resource === '') return [required(at)];
      return covers.map((cover) =>
        invalidValue(at, resource, `if '${cover}' is present, must not specify ${resource}`),
      );
    }),
    ...when(resources.length > 1 && wide.includes('*/*'), invalidValue(field, resources, all)),
    ...when(plain.includes('*') && hasOther, invalidValue(field, resources, some)),
  ];
}

// Returns the wildcards that include a subresource. For `pods/status`, these are `pods/*` and `*/status`.
function coversOf(resource: string): readonly string[] {
  const slash = resource.indexOf('/');
  if (slash < 0) return [];
  return [`${resource.slice(0, slash)}/*`, `*/${resource.slice(slash + 1)}`];
}
