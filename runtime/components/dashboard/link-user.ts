/** Decides whose rights the link of an operator has. Pure. */

import type { ValidParams } from '../../admin/methods.ts';
import type { AdminCall } from '../../admin/server.ts';
import { colleagueGroup, type Team } from '../../config/team.ts';
import { viewersGroup } from '../../config/viewers-group.ts';
import { groups, type UserInfo, withAuthenticatedGroup } from '../../kubernetes/api/user.ts';
import type { Binding } from '../../kubernetes/apiserver/authorization/rbac-index.ts';

/** @param bindings the ClusterRoleBindings */
export function linkUser(
  { user, groups: given }: ValidParams<'dashboard.links'>,
  { operator, role = 'full' }: Pick<AdminCall, 'operator' | 'role'>,
  bindings: readonly Binding[],
  colleagues: Team['colleagues'] = [],
): UserInfo {
  if (role !== 'full') return userOf(`trivet:operator:${operator}`, [viewersGroup]);
  if (user === undefined) return userOf(operator ?? 'operator', [groups.masters]);
  // `trivet kubeconfig --user` adds a random suffix to the name of a colleague.
  const recorded = colleagues.find((one) => one.name === user)?.user;
  if (recorded) return userOf(recorded, [...given, colleagueGroup(user)]);
  const colleague = bindings.find((binding) => binding.name === `trivet:user:${user}`)?.subjects[0]?.name;
  const namespace = /^system:serviceaccount:([^:]+):/.exec(user)?.[1];
  const ofAccount = namespace ? [groups.serviceAccounts, `${groups.serviceAccounts}:${namespace}`] : [];
  return userOf(colleague?.startsWith(`${user}:`) ? colleague : user, [...given, ...ofAccount]);
}

function userOf(name: string, groups: readonly string[]): UserInfo {
  return withAuthenticatedGroup({ name, groups, uid: '', extra: {} });
}
