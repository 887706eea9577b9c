/**
 * Identifies users by tokens of an OpenID Connect provider, like the `--oidc-*` flags of Kubernetes.
 * (k8s.io/apiserver/plugin/pkg/authenticator/token/oidc)
 */
import type { KeyObject } from 'node:crypto';
import { credentialKey } from '../../api/user.ts';
import { audiencesOf } from './account-claims.ts';
import { type Claims, hasSignatureOf, readToken, type SigningAlgorithm } from './jwt.ts';
import {
  refusedToken,
  type TokenAuthenticator,
  type TokenVerdict,
  unknownToken,
} from './token-authenticator.ts';

export interface OidcOptions {
  /** The provider's URL, which must equal the claim `iss`. */
  readonly issuer: string;
  /** The claim `aud` must contain one of these. */
  readonly clientIds: readonly string[];
  /** Default `sub`. */
  readonly usernameClaim?: string;
  /** Default: the issuer and `#`, or no prefix if the claim is `email`. `-` means no prefix. */
  readonly usernamePrefix?: string;
  /** Default: tokens add no groups. */
  readonly groupsClaim?: string;
  readonly groupsPrefix?: string;
  /** Claims that must have these values. */
  readonly requiredClaims?: Readonly<Record<string, string>>;
  /** Default RS256. */
  readonly algorithms?: readonly SigningAlgorithm[];
  readonly ownAudiences: readonly string[];
}

/**
 * Returns the provider's keys that may have signed a token. Rejects if the keys are not cached and cannot be
 * fetched.
 */
export type ProviderKeys = (keyId: string, nowMilliseconds: number) => Promise<readonly KeyObject[]>;

/** A token is accepted this long before its `nbf`, because the provider's clock may be ahead. */
const notBeforeLeewaySeconds = 300;

/** These names have rights without a decision of the owner, as `system:masters` and `trivet:viewers` do. */
const reservedName = /^(system|trivet):/;

export function oidcTokens(options: OidcOptions, keys: ProviderKeys): TokenAuthenticator {
  const algorithms: readonly string[] = options.algorithms ?? ['RS256'];
  return async (text, audiences, nowMilliseconds) => {
    const token = readToken(text);
    if (token === null) return unknownToken;
    if (issuerOf(token.claims) !== options.issuer) {
      const advice = slashAdvice(options.issuer, token.claims.iss);
      return advice === null ? unknownToken : refusedToken(`oidc: the token has another issuer: ${advice}`);
    }
    const goodFor = options.ownAudiences.filter((one) => audiences.includes(one));
    if (goodFor.length === 0) return unknownToken;
    // Check the claims before the signature, so that a useless token causes no request to the provider.
    const wrong = checkClaims(token.claims, options, nowMilliseconds);
    if (wrong !== null) return refusedToken(`oidc: verify token: ${wrong}`);
    if (!algorithms.includes(token.algorithm)) {
      const sentence = `oidc: id token signed with unsupported algorithm, expected [${algorithms.map((one) => JSON.stringify(one)).join(' ')}] got ${JSON.stringify(token.algorithm)}`;
      return refusedToken(`oidc: verify token: ${sentence}`);
    }
    const candidates = await askProvider(keys, token.keyId, nowMilliseconds);
    if (typeof candidates === 'string') return refusedToken(candidates);
    if (!candidates.some((key) => hasSignatureOf(token, key))) {
      return refusedToken(
        'oidc: verify token: failed to verify signature: failed to verify id token signature',
      );
    }
    return userOf(token.claims, options, goodFor);
  };
}

async function askProvider(
  keys: ProviderKeys,
  keyId: string,
  nowMilliseconds: number,
): Promise<readonly KeyObject[] | string> {
  try {
    return await keys(keyId, nowMilliseconds);
  } catch (error) {
    return `oidc: verify token: failed to verify signature: fetching keys ${(error as Error).message}`;
  }
}

/** Returns the correction if only a final slash tells the configured issuer from the provider's. */
export function slashAdvice(configured: string, named: unknown): string | null {
  if (named === `${configured}/`) return 'add a final slash to "issuer" in api.oidc';
  const hasExtra = configured.endsWith('/') && named === configured.slice(0, -1);
  return hasExtra ? 'remove the final slash from "issuer" in api.oidc' : null;
}

/** Google uses two spellings of its issuer. */
function issuerOf(claims: Claims): unknown {
  return claims.iss === 'accounts.google.com' ? 'https://accounts.google.com' : claims.iss;
}

function checkClaims(claims: Claims, { clientIds }: OidcOptions, nowMilliseconds: number): string | null {
  const named = audiencesOf(claims);
  if (!named.some((one) => clientIds.includes(one))) {
    return `oidc: expected audience in ${JSON.stringify(clientIds)} got ${JSON.stringify(named)}`;
  }
  const { exp, nbf } = claims;
  if (typeof exp !== 'number' || nowMilliseconds > exp * 1_000) return 'oidc: token is expired';
  if (nbf === undefined) return null;
  const isEarly = typeof nbf !== 'number' || nowMilliseconds + notBeforeLeewaySeconds * 1_000 < nbf * 1_000;
  return isEarly ? 'oidc: current time before the nbf (not before) time' : null;
}

function userOf(claims: Claims, options: OidcOptions, audiences: readonly string[]): TokenVerdict {
  const { usernameClaim = 'sub', groupsClaim = '', groupsPrefix = '', requiredClaims = {} } = options;
  const username = textClaim(claims, usernameClaim);
  if (username === null) {
    return refusedToken(`oidc: parse username claims ${JSON.stringify(usernameClaim)}: claim not present`);
  }
  if (usernameClaim === 'email' && claims.email_verified !== undefined && claims.email_verified !== true) {
    return refusedToken('oidc: email not verified');
  }
  const groups = readGroups(claims, groupsClaim);
  if (groups === null) return refusedToken(`oidc: parse groups claim ${JSON.stringify(groupsClaim)}`);
  for (const [claim, wanted] of Object.entries(requiredClaims)) {
    const value = textClaim(claims, claim);
    if (value === null) return refusedToken(`oidc: required claim ${claim} not present in ID token`);
    if (value !== wanted) {
      return refusedToken(
        `oidc: required claim ${claim} value does not match. Got = ${value}, want = ${wanted}`,
      );
    }
  }
  const tokenId = textClaim(claims, 'jti') ?? '';
  const user = {
    name: `${usernamePrefixOf(options)}${username}`,
    uid: '',
    groups: groups.map((group) => `${groupsPrefix}${group}`),
    extra: tokenId === '' ? {} : { [credentialKey]: [`JTI=${tokenId}`] },
  };
  const reserved = [user.name, ...user.groups].find((name) => reservedName.test(name));
  if (reserved !== undefined)
    return refusedToken(
      `oidc: the name ${JSON.stringify(reserved)} is reserved for the cluster: set "usernamePrefix" and "groupsPrefix" in api.oidc, and bind roles to the prefixed names`,
    );
  return { kind: 'user', user, audiences };
}

/**
 * The default prefix is the issuer, so that the provider cannot impersonate one of the cluster's own users.
 * Email addresses get no default prefix.
 */
function usernamePrefixOf({ issuer, usernameClaim = 'sub', usernamePrefix = '' }: OidcOptions): string {
  if (usernamePrefix === '-') return '';
  if (usernamePrefix !== '') return usernamePrefix;
  return usernameClaim === 'email' ? '' : `${issuer}#`;
}

/** The claim can be a list, a single string or null. Returns null for anything else. */
function readGroups(claims: Claims, claim: string): readonly string[] | null {
  const value = claim !== '' && Object.hasOwn(claims, claim) ? (claims[claim] ?? []) : [];
  const list: readonly unknown[] = Array.isArray(value) ? value : [value];
  return list.every((group) => typeof group === 'string') ? list : null;
}

function textClaim(claims: Claims, claim: string): string | null {
  const value = Object.hasOwn(claims, claim) ? claims[claim] : undefined;
  return typeof value === 'string' ? value : null;
}
