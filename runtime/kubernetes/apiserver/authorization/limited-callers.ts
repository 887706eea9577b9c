/**
 * Tells the cluster's owners from the people who were given a limited role. docs/decisions/identity.md has
 * the reasons. Pure.
 */
import type { UserInfo } from '../../api/user.ts';
import type { Authorizer } from './authorizer.ts';
import type { PolicyRule } from './policy-rule.ts';
import { referencedRules } from './rbac.ts';
import type { RbacReader } from './rbac-index.ts';

/** On a namespace in which people have had a writing role. They may still have tokens of its accounts. */
export const sharedAnnotation = 'trivet/shared';

/** Even `get` on these gives credentials, or a connection into a pod or a node. */
const openingResource = /^(\*|secrets)$|\/(\*|exec|attach|portforward|proxy)$/;

/** A user who may label every namespace could lift all limits, so none apply. */
export function isAdministrator(authorizer: Authorizer, user: UserInfo): boolean {
  const target = {
    group: '',
    version: 'v1',
    resource: 'namespaces',
    subresource: '',
    namespace: '',
    name: '',
  };
  return ['update', 'patch'].some(
    (verb) => authorizer({ kind: 'resource', user, verb, ...target, fields: [] }).isAllowed,
  );
}

/** @param name of a user or a group. Nodes, controllers and service accounts are no people. */
export function namesPeople(name: string): boolean {
  return !name.startsWith('system:') || /^system:(anonymous|(un)?authenticated)$/.test(name);
}

/** Whether the rules neither change anything nor reveal credentials. */
export function onlyViews(rules: readonly PolicyRule[]): boolean {
  return rules.every(
    ({ verbs, resources }) =>
      verbs.every((verb) => ['get', 'list', 'watch'].includes(verb)) &&
      !resources.some((resource) => openingResource.test(resource)),
  );
}

/** Whether a RoleBinding lets people do more than view the namespace. */
export function isSharedByBinding(reader: RbacReader, namespace: string): boolean {
  return reader.bindingsIn(namespace).some(({ subjects, role }) => {
    if (!subjects.some(({ kind, name }) => kind !== 'ServiceAccount' && namesPeople(name))) return false;
    const rules = referencedRules(reader, role, namespace);
    return typeof rules !== 'string' && !onlyViews(rules);
  });
}
