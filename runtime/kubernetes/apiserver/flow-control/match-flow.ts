/**
 * Finds the flow of a request: the first flow schema that matches, and the flow distinguisher (the user or
 * the namespace). (k8s.io/apiserver/pkg/util/flowcontrol/rule.go) Pure.
 */

import { oncePerObject } from '../../../base/once-per-object.ts';
import type {
  FlowSchema,
  NonResourcePolicyRule,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
  Subject,
} from '../../api/schemas/generated/types/api-flowcontrol-v1.ts';
import type { UserInfo } from '../../api/user.ts';
import type { RequestInfo, ResourceRequest } from '../request/request-info.ts';

export interface Flow {
  readonly schema: FlowSchema;
  readonly level: string;
  /** The user or the namespace; '' if all requests of the schema are one flow. */
  readonly distinguisher: string;
}

const defaultPrecedence = 1_000;

/** Sorts the schemas by precedence. */
export function sortSchemas(schemas: readonly FlowSchema[]): readonly FlowSchema[] {
  const precedence = ({ spec }: FlowSchema): number => spec?.matchingPrecedence ?? defaultPrecedence;
  const nameOf = ({ metadata }: FlowSchema): string => metadata?.name ?? '';
  return [...schemas].sort(
    (a, b) => precedence(a) - precedence(b) || (nameOf(a) < nameOf(b) ? -1 : nameOf(a) > nameOf(b) ? 1 : 0),
  );
}

/**
 * @param schemas sorted by `sortSchemas`.
 * @returns null if no schema matches
 */
export function flowOf(schemas: readonly FlowSchema[], user: UserInfo, info: RequestInfo): Flow | null {
  const schema = rulesOf(schemas)(user).find(({ rule }) => covers(rule, info))?.schema;
  if (schema === undefined) return null;
  const level = schema.spec?.priorityLevelConfiguration?.name ?? '';
  return { schema, level, distinguisher: distinguisherOf(schema, user, info) };
}

function distinguisherOf({ spec }: FlowSchema, user: UserInfo, info: RequestInfo): string {
  switch (spec?.distinguisherMethod?.type) {
    case 'ByUser':
      return user.name;
    case 'ByNamespace':
      return info.kind === 'resource' ? info.namespace : '';
    default:
      return '';
  }
}

/** The rules that name a user, in the order of their schemas. A client's requests share one `UserInfo`. */
const rulesOf = oncePerObject((schemas: readonly FlowSchema[]) => {
  const all = schemas.flatMap((schema) => schema.spec?.rules?.map((rule) => ({ schema, rule })) ?? []);
  return oncePerObject((user: UserInfo) =>
    all.filter(({ rule }) => rule.subjects?.some((subject) => isSubject(subject, user))),
  );
});

function covers(rule: PolicyRulesWithSubjects, info: RequestInfo): boolean {
  if (info.kind === 'resource') return rule.resourceRules?.some((one) => coversResource(one, info)) === true;
  return rule.nonResourceRules?.some((one) => coversPath(one, info.verb, info.path)) === true;
}

const accountPrefix = 'system:serviceaccount:';

function isSubject({ kind, user, group, serviceAccount }: Subject, { name, groups }: UserInfo): boolean {
  switch (kind) {
    case 'User':
      return user?.name === '*' || user?.name === name;
    case 'Group':
      return group?.name === '*' || groups.includes(group?.name ?? '');
    case 'ServiceAccount': {
      const start = `${accountPrefix}${serviceAccount?.namespace}:`;
      if (!name.startsWith(start)) return false;
      return serviceAccount?.name === '*' || name === `${start}${serviceAccount?.name}`;
    }
    default:
      return false;
  }
}

function has(list: readonly string[] | null | undefined, value: string): boolean {
  return list?.some((one) => one === '*' || one === value) === true;
}

function coversResource(rule: ResourcePolicyRule, info: ResourceRequest): boolean {
  const { verb, group, resource, subresource, namespace } = info;
  const full = subresource === '' ? resource : `${resource}/${subresource}`;
  return (
    has(rule.verbs, verb) &&
    has(rule.apiGroups, group) &&
    has(rule.resources, full) &&
    (namespace === '' ? rule.clusterScope === true : has(rule.namespaces, namespace))
  );
}

function coversPath(rule: NonResourcePolicyRule, verb: string, path: string): boolean {
  const matches = (pattern: string): boolean =>
    pattern === '*' || pattern === path || (pattern.endsWith('/*') && path.startsWith(pattern.slice(0, -1)));
  return has(rule.verbs, verb) && rule.nonResourceURLs?.some(matches) === true;
}
