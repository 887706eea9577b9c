/**
 * Impersonation that is allowed only for certain requests. The real user needs `impersonate:MODE` for the
 * identity, and `impersonate-on:MODE:VERB` for the request. (KEP-5284) Pure.
 */
import { dnsSubdomain } from '../../api/objects/name-rules.ts';
import type { UserInfo } from '../../api/user.ts';
import { readAccountUserName } from '../authentication/service-account-name.ts';
import type { Attributes, ResourceAttributes } from './attributes.ts';
import type { Authorizer } from './authorizer.ts';

interface Mode {
  readonly name: string;
  /** Replaces these attributes in the questions about the identity. */
  readonly about?: Partial<ResourceAttributes>;
}

/**
 * Returns the impersonated user, or null if no mode allows the request.
 * @param questions those of unconstrained impersonation
 */
export function impersonateConstrained(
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
