/**
 * Impersonation through `Impersonate-*` headers. The real user needs permission for the name, the UID, each
 * group and each extra value. (k8s.io/apiserver/pkg/endpoints/filters/impersonation.go) Pure.
 */

import { dnsSubdomain } from '../../api/objects/name-rules.ts';
import { ApiError } from '../../api/status.ts';
import { anonymousName, groups as knownGroups, type UserInfo } from '../../api/user.ts';
import { readExtra } from '../authentication/front-proxy.ts';
import type { Headers } from '../authentication/headers.ts';
import { accountGroups, readAccountUserName } from '../authentication/service-account-name.ts';
import { type Attributes, forbiddenRequest, type ResourceAttributes } from './attributes.ts';
import type { Authorizer } from './authorizer.ts';

export type Impersonation =
  | { readonly kind: 'none' }
  /** The impersonated user. The `Impersonate-*` headers must not be forwarded to extension servers. */
  | { readonly kind: 'user'; readonly user: UserInfo }
  | { readonly kind: 'refused'; readonly error: ApiError };

const extraPrefix = 'impersonate-extra-';

/** Reads the headers, and checks for each of their values whether `user` may impersonate it. */
export function impersonate(
  user: UserInfo,
  headers: Headers,
  authorizer: Authorizer,
  request?: Attributes,
): Impersonation {
  const name = headers['impersonate-user']?.[0] ?? '';
  const uid = headers['impersonate-uid']?.[0] ?? '';
  const groups = headers['impersonate-group'] ?? [];
  const extra = readExtra(headers, [extraPrefix]);
  if (name === '') {
    const isNothing = uid === '' && groups.length === 0 && Object.keys(extra).length === 0;
    if (isNothing) return { kind: 'none' };
    const sentence = 'requested impersonation of groups, a UID or extra values without impersonating a user';
    return { kind: 'refused', error: new ApiError('InternalError', sentence) };
  }
  const wanted: UserInfo = { name, uid, groups, extra };
  const asked = questions(user, wanted);
  const constrained = request ? impersonateConstrained(request, wanted, asked, authorizer) : null;
  if (constrained !== null)
    return { kind: 'user', user: { ...constrained, groups: completeGroups(constrained) } };
  for (const attributes of asked) {
    const { isAllowed, reason } = authorizer(attributes);
    if (!isAllowed) return { kind: 'refused', error: forbiddenRequest(attributes, reason) };
  }
  return { kind: 'user', user: { ...wanted, groups: completeGroups(wanted) } };
}

function questions(user: UserInfo, wanted: UserInfo): readonly ResourceAttributes[] {
  const account = readAccountUserName(wanted.name);
  const ask = (
    resource: string,
    name: string,
    more: Partial<ResourceAttributes> = {},
  ): ResourceAttributes => ({
    kind: 'resource',
    user,
    verb: 'impersonate',
    group: '',
    version: '',
    resource,
    subresource: '',
    namespace: '',
    name,
    fields: [],
    ...more,
  });
  const authentication = { group: 'authentication.k8s.io', version: 'v1' };
  return [
    account === null
      ? ask('users', wanted.name)
      : ask('serviceaccounts', account.name, { namespace: account.namespace }),
    ...wanted.groups.map((group) => ask('groups', group)),
    ...Object.entries(wanted.extra).flatMap(([key, values]) =>
      values.map((value) => ask('userextras', value, { ...authentication, subresource: key })),
    ),
    ...(wanted.uid === '' ? [] : [ask('uids', wanted.uid, authentication)]),
  ];
}

/**
 * Adds the group of authenticated or unauthenticated users. If the headers name no groups, a service account
 * also gets `system:serviceaccounts` and `system:serviceaccounts:NAMESPACE`.
 */
function completeGroups({ name, groups }: UserInfo): readonly string[] {
  const account = readAccountUserName(name);
  const own = groups.length === 0 && account !== null ? accountGroups(account.namespace) : groups;
  const { authenticated, unauthenticated } = knownGroups;
  if (name === anonymousName) return own.includes(unauthenticated) ? own : [...own, unauthenticated];
  return own.includes(authenticated) || own.includes(unauthenticated) ? own : [...own, authenticated];
}

interface Mode {
  readonly name: string;
  /** Replaces these attributes in the questions about the identity. */
  readonly about?: Partial<ResourceAttributes>;
}

/**
 * Impersonation that is allowed only for certain requests. The real user needs `impersonate:MODE` for the
 * identity, and `impersonate-on:MODE:VERB` for the request. (KEP-5284)
 * Returns the impersonated user, or null if no mode allows the request.
 * @param questions those of unconstrained impersonation
 */
function impersonateConstrained(
  request: Attributes,
  wanted: UserInfo,
  questions: readonly ResourceAttributes[],
  authorizer: Authorizer,
): UserInfo | null {
  const mode = modesFor(request.user, wanted, questions.length === 1).find(({ name, about }) => {
    const identity = { ...about, verb: `impersonate:${name}`, group: 'authentication.k8s.io', version: 'v1' };
    return [
      { ...request, verb: `impersonate-on:${name}:${request.verb}` },
      ...questions.map((one) => ({ ...one, ...identity })),
    ].every((one) => authorizer(one).isAllowed);
  });
  if (mode === undefined) return null;
  return mode.about?.resource === 'nodes' ? { ...wanted, groups: ['system:nodes'] } : wanted;
}

function modesFor(asker: UserInfo, { name, groups, extra }: UserInfo, isOnlyName: boolean): readonly Mode[] {
  if (readAccountUserName(name) !== null) return isOnlyName ? [{ name: 'serviceaccount' }] : [];
  const node = /^system:node:(.*)$/s.exec(name)?.[1];
  if (node === undefined) {
    const isExtraValid = Object.entries(extra).every(
      ([key, values]) => key.includes('/') && !values.includes(''),
    );
    return isExtraValid && !groups.includes('') && !groups.includes('system:masters')
      ? [{ name: 'user-info' }]
      : [];
  }
  if (!isOnlyName || dnsSubdomain(node).length > 0) return [];
  const runsThere =
    readAccountUserName(asker.name) !== null &&
    asker.extra['authentication.kubernetes.io/node-name']?.join() === node;
  return [
    ...(runsThere ? [{ name: 'associated-node', about: { resource: 'nodes', name: '*' } }] : []),
    { name: 'arbitrary-node', about: { resource: 'nodes', name: node } },
  ];
}
