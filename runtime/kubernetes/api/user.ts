/**
 * The user of a request. Authentication determines this user; authorization, admission and audit use it. This
 * file also has the user and group names with a special meaning. (k8s.io/apiserver/pkg/authentication/user)
 * Pure.
 */

/** A user, a node or a service account. `extra` holds additional data from authenticators for authorizers. */
export interface UserInfo {
  readonly name: string;
  readonly uid: string;
  readonly groups: readonly string[];
  readonly extra: Readonly<Record<string, readonly string[]>>;
}

export const groups = {
  /** Members may do anything, whatever the RBAC rules say. */
  masters: 'system:masters',
  authenticated: 'system:authenticated',
  unauthenticated: 'system:unauthenticated',
  nodes: 'system:nodes',
  serviceAccounts: 'system:serviceaccounts',
} as const;

export const anonymousName = 'system:anonymous';

/** The key in `extra` whose value is the ID of the token or certificate. */
export const credentialKey = 'authentication.kubernetes.io/credential-id';

/** The user of requests without credentials. */
export const anonymous: UserInfo = {
  name: anonymousName,
  uid: '',
  extra: {},
  groups: [groups.unauthenticated],
};

/** Adds the group `authenticated`, except to the anonymous user and members of `unauthenticated`. */
export function withAuthenticatedGroup(user: UserInfo): UserInfo {
  const isSettled =
    user.name === anonymousName ||
    user.groups.some((group) => group === groups.authenticated || group === groups.unauthenticated);
  return isSettled ? user : { ...user, groups: [...user.groups, groups.authenticated] };
}
