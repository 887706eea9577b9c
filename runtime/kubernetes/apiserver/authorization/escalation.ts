/**
 * Users may only grant rights that they have, unless a rule allows them the verb `escalate` or `bind`. This
 * is checked whenever a role or a binding is created or changed. (pkg/registry/rbac) Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt } from '../../api/objects/read-path.ts';
import { type ApiError, forbidden, joinErrors, notFound } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import type { ResourceAttributes } from './attributes.ts';
import { type Authorizer, isMaster } from './authorizer.ts';
import { compactRules, describeRule, missingRules } from './covers.ts';
import { type PolicyRule, rulesOf } from './policy-rule.ts';
import { referencedRules, rulesFor } from './rbac.ts';
import { type RbacReader, readBinding } from './rbac-index.ts';

export interface EscalationContext {
  readonly user: UserInfo;
  readonly reader: RbacReader;
  readonly authorizer: Authorizer;
}

const group = 'rbac.authorization.k8s.io';
const everything: readonly PolicyRule[] = [
  { verbs: ['*'], apiGroups: ['*'], resources: ['*'], resourceNames: [], nonResourceURLs: [] },
  { verbs: ['*'], apiGroups: [], resources: [], resourceNames: [], nonResourceURLs: ['*'] },
];

/**
 * Returns null if the user may write this Role, ClusterRole, RoleBinding or ClusterRoleBinding, otherwise the
 * error.
 * @param asked the namespace and the name from the path of the request. The namespace is '' for
 * cluster-scoped objects. The name is '' if a POST creates the object.
 * @param old null for a new object
 */
export function checkEscalation(
  context: EscalationContext,
  asked: { readonly namespace: string; readonly name: string },
  next: ApiObject,
  old: ApiObject | null,
): ApiError | null {
  if (isMaster(context.user) || (old !== null && isForCollector(next, old))) return null;
  switch (next.kind) {
    case 'Role':
      return checkRole(context, asked, next, old);
    case 'ClusterRole':
      return checkRole(context, { ...asked, namespace: '' }, next, old);
    case 'RoleBinding':
      return checkBinding(context, asked.namespace, next, 'rolebindings');
    case 'ClusterRoleBinding':
      return checkBinding(context, '', next, 'clusterrolebindings');
    default:
      return null;
  }
}

/**
 * Whether the objects differ only in fields that the garbage collector changes. These fields grant no rights.
 */
function isForCollector(next: ApiObject, old: ApiObject): boolean {
  const rest = ({ metadata, ...others }: ApiObject): unknown => {
    const { finalizers, ownerReferences, managedFields, resourceVersion, ...kept } = metadata;
    return { ...others, metadata: kept };
  };
  return isDeepStrictEqual(rest(next), rest(old));
}

function checkRole(
  context: EscalationContext,
  asked: { readonly namespace: string; readonly name: string },
  role: ApiObject,
  old: ApiObject | null,
): ApiError | null {
  const name = role.metadata.name ?? '';
  const resource = role.kind === 'Role' ? 'roles' : 'clusterroles';
  // `asked.name` is the name in the request's path. A POST has no name in its path, so a rule with
  // `resourceNames` never allows a POST.
  if (isAllowed(context, 'escalate', { ...asked, resource })) return null;
  const why = missingRights(context, asked.namespace, rulesOf(role));
  if (why !== null) return forbidden({ group, resource }, name, why);
  // An aggregated role gets the rules of all roles with matching labels, so only a user with all rights may
  // write such a role.
  const isGatherer = gathers(role) || (old !== null && gathers(old));
  if (!isGatherer || missingRights(context, '', everything) === null) return null;
  return forbidden(
    { group, resource },
    name,
    'must have cluster-admin privileges to use the aggregationRule',
  );
}

function gathers(role: ApiObject): boolean {
  return listAt(role, 'aggregationRule', 'clusterRoleSelectors').length > 0;
}

function checkBinding(
  context: EscalationContext,
  namespace: string,
  object: ApiObject,
  resource: string,
): ApiError | null {
  const { role, name } = readBinding(object);
  const roleResource = role.kind === 'Role' ? 'roles' : 'clusterroles';
  if (isAllowed(context, 'bind', { namespace, resource: roleResource, name: role.name })) return null;
  const rules = referencedRules(context.reader, role, namespace);
  // Users who may bind this role have already been allowed above. For others, a missing role is an error.
  if (typeof rules === 'string') return notFound({ group, resource: roleResource }, role.name);
  const why = missingRights(context, namespace, rules);
  return why === null ? null : forbidden({ group, resource }, name, why);
}

function missingRights(
  { user, reader }: EscalationContext,
  namespace: string,
  wanted: readonly PolicyRule[],
): string | null {
  const owned = rulesFor(reader, user, namespace);
  const missing = missingRules(owned.rules, wanted);
  if (missing.length === 0) return null;
  const lines = [...new Set(compactRules(missing).map(describeRule))].sort();
  const groups = user.groups.map((one) => JSON.stringify(one)).join(' ');
  const start = `user ${JSON.stringify(user.name)} (groups=[${groups}]) is attempting to grant RBAC permissions not currently held:`;
  const errors = owned.errors.length === 0 ? '' : `; resolution errors: [${joinErrors(owned.errors)}]`;
  return `${start}\n${lines.join('\n')}${errors}`;
}

interface Target {
  readonly namespace: string;
  readonly resource: string;
  readonly name: string;
}

function isAllowed({ user, authorizer }: EscalationContext, verb: string, target: Target): boolean {
  const attributes: ResourceAttributes = {
    kind: 'resource',
    user,
    verb,
    group,
    version: '*',
    subresource: '',
    fields: [],
    ...target,
  };
  return authorizer(attributes).isAllowed;
}
