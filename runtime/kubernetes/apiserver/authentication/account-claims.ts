/**
 * Writes and reads the claims of service account tokens, in the current and the legacy format.
 * (pkg/serviceaccount/claims.go, legacy.go) Pure.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { objectAt, stringAt } from '../../api/objects/read-path.ts';
import type { Claims } from './jwt.ts';
import { accountUserName } from './service-account-name.ts';

/**
 * An object that a token refers to. Deleting the object invalidates the token. There is one exception: a
 * token that is bound to a pod also names the pod's node, but stays valid without that node.
 */
export interface BoundReference {
  readonly name: string;
  /** '' if the token has no UID for the object. Only the node of a pod may lack a UID. */
  readonly uid: string;
}

export interface AccountClaims {
  readonly namespace: string;
  readonly account: BoundReference;
  readonly pod: BoundReference | null;
  readonly secret: BoundReference | null;
  readonly node: BoundReference | null;
  /** The time after which use of the token causes a warning, in seconds since 1970; null for no warning. */
  readonly warnAfter: number | null;
}

export interface NewToken extends Omit<AccountClaims, 'warnAfter'> {
  readonly issuer: string;
  readonly audiences: readonly string[];
  readonly tokenId: string;
  readonly nowSeconds: number;
  readonly validSeconds: number;
  /** Seconds from now until use of the token causes a warning; null for no warning. */
  readonly warnAfterSeconds: number | null;
}

export function accountClaims(token: NewToken): Claims {
  const { namespace, account, nowSeconds, warnAfterSeconds } = token;
  const written = (key: string, reference: BoundReference | null): Claims =>
    reference === null ? {} : { [key]: withoutEmpty(reference) };
  return {
    aud: token.audiences,
    exp: nowSeconds + token.validSeconds,
    iat: nowSeconds,
    iss: token.issuer,
    jti: token.tokenId,
    'kubernetes.io': {
      namespace,
      ...written('node', token.node),
      ...written('pod', token.pod),
      ...written('secret', token.secret),
      ...written('serviceaccount', account),
      ...(warnAfterSeconds === null ? {} : { warnafter: nowSeconds + warnAfterSeconds }),
    },
    nbf: nowSeconds,
    sub: accountUserName({ namespace, name: account.name }),
  };
}

export function readAccountClaims(claims: Claims): AccountClaims {
  const own = objectAt(claims, 'kubernetes.io');
  const reference = (key: string): BoundReference | null =>
    Object.hasOwn(own, key) ? { name: stringAt(own, key, 'name'), uid: stringAt(own, key, 'uid') } : null;
  const { warnafter } = own;
  return {
    namespace: stringAt(own, 'namespace'),
    account: reference('serviceaccount') ?? { name: '', uid: '' },
    pod: reference('pod'),
    secret: reference('secret'),
    node: reference('node'),
    warnAfter: typeof warnafter === 'number' && warnafter !== 0 ? warnafter : null,
  };
}

/** The claim `aud` can be a list or a single string. */
export function audiencesOf(claims: Claims): readonly string[] {
  const { aud } = claims;
  if (typeof aud === 'string') return [aud];
  return Array.isArray(aud) ? aud.filter((one) => typeof one === 'string') : [];
}

/** The issuer of legacy tokens. They are stored in Secrets, and have no expiry time. */
export const legacyIssuer = 'kubernetes/serviceaccount';

export interface LegacyClaims {
  readonly subject: string;
  readonly namespace: string;
  readonly secret: string;
  readonly account: BoundReference;
}

const legacyPrefix = 'kubernetes.io/serviceaccount/';

export function legacyClaims(account: ApiObject, secretName: string): Claims {
  const { name = '', namespace = '', uid = '' } = account.metadata;
  return {
    iss: legacyIssuer,
    [`${legacyPrefix}namespace`]: namespace,
    [`${legacyPrefix}secret.name`]: secretName,
    [`${legacyPrefix}service-account.name`]: name,
    [`${legacyPrefix}service-account.uid`]: uid,
    sub: accountUserName({ namespace, name }),
  };
}

export function readLegacyClaims(claims: Claims): LegacyClaims {
  const read = (key: string): string => stringAt(claims, `${legacyPrefix}${key}`);
  return {
    subject: stringAt(claims, 'sub'),
    namespace: read('namespace'),
    secret: read('secret.name'),
    account: { name: read('service-account.name'), uid: read('service-account.uid') },
  };
}

function withoutEmpty({ name, uid }: BoundReference): Claims {
  return { name, ...(uid === '' ? {} : { uid }) };
}
