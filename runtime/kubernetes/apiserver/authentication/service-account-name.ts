/**
 * User names of service accounts: `system:serviceaccount:NAMESPACE:NAME`.
 * (k8s.io/apiserver/pkg/authentication/serviceaccount) Pure.
 */
import { dnsLabel, dnsSubdomain } from '../../api/objects/name-rules.ts';
import { groups } from '../../api/user.ts';

const prefix = 'system:serviceaccount:';

export interface AccountName {
  readonly namespace: string;
  readonly name: string;
}

export function accountUserName({ namespace, name }: AccountName): string {
  return `${prefix}${namespace}:${name}`;
}

/** Returns null if the user is not a service account. */
export function readAccountUserName(userName: string): AccountName | null {
  if (!userName.startsWith(prefix)) return null;
  const [namespace = '', name = '', ...others] = userName.slice(prefix.length).split(':');
  const isName = others.length === 0 && dnsLabel(namespace).length === 0 && dnsSubdomain(name).length === 0;
  return isName ? { namespace, name } : null;
}

/** Returns the group of all service accounts, and the group of the service accounts in this namespace. */
export function accountGroups(namespace: string): readonly string[] {
  return [groups.serviceAccounts, `${groups.serviceAccounts}:${namespace}`];
}
