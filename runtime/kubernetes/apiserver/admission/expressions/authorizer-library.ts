/**
 * The CEL variable `authorizer`, which lets an expression check the permissions of the user or of a service
 * account. (k8s.io/apiserver/pkg/cel/library/authz.go) Pure.
 */

import { groups, type UserInfo } from '../../../api/user.ts';
import { accountGroups, accountUserName } from '../../authentication/service-account-name.ts';
import type { ResourceAttributes } from '../../authorization/attributes.ts';
import type { Authorizer, Decision } from '../../authorization/authorizer.ts';
import { EvaluationError } from '../../cel/budget.ts';
import type { FunctionTable } from '../../cel/signature.ts';
import type { Type } from '../../cel/types.ts';
import type { OpaqueValue, Value } from '../../cel/values.ts';

interface Asking {
  readonly decide: Authorizer;
  readonly user: UserInfo;
}
type ResourceRef = Pick<ResourceAttributes, 'group' | 'resource' | 'subresource' | 'namespace' | 'name'>;

interface Check extends Asking {
  readonly ref: ResourceRef;
}
interface PathCheck extends Asking {
  readonly path: string;
}

export const authorizerType: Type = { kind: 'opaque', name: 'Authorizer' };

export function authorizerValue(decide: Authorizer, user: UserInfo): Value {
  return held('Authorizer', { decide, user });
}

export const authorizerFunctions: FunctionTable = {
  'Authorizer.path(string): PathCheck': ([self, path]) => {
    if (path === '') throw new EvaluationError('path must not be empty');
    return held('PathCheck', { ...of<Asking>(self), path });
  },
  'Authorizer.group(string): GroupCheck': ([self, group]) =>
    held('GroupCheck', { ...of<Asking>(self), ref: { ...nowhere, group } }),
  'Authorizer.serviceAccount(string,string): Authorizer': ([self, namespace, name]) =>
    held('Authorizer', { ...of<Asking>(self), user: accountOf(String(namespace), String(name)) }),
  'GroupCheck.resource(string): ResourceCheck': ([self, resource]) =>
    at(self, { resource: String(resource) }),
  'ResourceCheck.subresource(string): ResourceCheck': ([self, name]) =>
    at(self, { subresource: String(name) }),
  'ResourceCheck.namespace(string): ResourceCheck': ([self, name]) => at(self, { namespace: String(name) }),
  'ResourceCheck.name(string): ResourceCheck': ([self, name]) => at(self, { name: String(name) }),
  'ResourceCheck.check(string): Decision': ([self, verb]) => {
    const { decide, user, ref } = of<Check>(self);
    const attributes = {
      kind: 'resource',
      user,
      verb: String(verb),
      version: '*',
      fields: [],
      ...ref,
    } as const;
    return held('Decision', decide(attributes));
  },
  'PathCheck.check(string): Decision': ([self, verb]) => {
    const { decide, user, path } = of<PathCheck>(self);
    return held('Decision', decide({ kind: 'nonResource', user, verb: String(verb), path }));
  },
  'Decision.allowed(): bool': ([self]) => of<Decision>(self).isAllowed,
  'Decision.reason(): string': ([self]) => of<Decision>(self).reason,
  'Decision.errored(): bool': () => false,
  'Decision.error(): string': () => '',
};

const nowhere: ResourceRef = { group: '', resource: '', subresource: '', namespace: '', name: '' };

function at(self: Value | undefined, more: Partial<ResourceRef>): Value {
  const check = of<Check>(self);
  return held('ResourceCheck', { ...check, ref: { ...check.ref, ...more } });
}

function accountOf(namespace: string, name: string): UserInfo {
  const all = [...accountGroups(namespace), groups.authenticated];
  return { name: accountUserName({ namespace, name }), uid: '', groups: all, extra: {} };
}

function held(name: string, value: object): OpaqueValue {
  return { kind: 'opaque', name, held: value, equals: (other) => other.held === value };
}

/** The cast is safe, because the expression's types were checked when it was compiled. */
function of<T>(value: Value | undefined): T {
  return (value as OpaqueValue).held as T;
}
