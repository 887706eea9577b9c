/**
 * Identifies the user of a request by its first valid credential: headers of a trusted proxy, a client
 * certificate or a token. If all credentials are invalid, the request is refused. A request without
 * credentials is anonymous, or refused if `allowAnonymous` is false.
 * (pkg/kubeapiserver/authenticator/config.go)
 */
import type { X509Certificate } from 'node:crypto';
import { oncePerObject } from '../../../base/once-per-object.ts';
import { anonymous, type UserInfo, withAuthenticatedGroup } from '../../api/user.ts';
import { type PresentedToken, tokenOfHeader, tokenOfProtocols } from './bearer-token.ts';
import {
  type CertificateTrust,
  checkCertificate,
  commonNameOf,
  userOfCertificate,
} from './client-certificate.ts';
import { type FrontProxyHeaders, readProxyHeaders } from './front-proxy.ts';
import type { Headers } from './headers.ts';
import { refusedToken, type TokenAuthenticator, unknownToken } from './token-authenticator.ts';

export interface AuthenticationRequest {
  readonly headers: Headers;
  /** The certificates from the TLS handshake, the client's own first; empty if the client sent none. */
  readonly certificates: readonly X509Certificate[];
}

export type Identity =
  /**
   * `audiences`: the requested audiences for which the token is valid. Empty if the credential is not a
   * token.
   */
  | { readonly kind: 'user'; readonly user: UserInfo; readonly audiences: readonly string[] }
  /**
   * The client gets the status 401 and is not told the reason. A TokenReview returns `why` in `status.error`.
   */
  | { readonly kind: 'refused'; readonly why: string };

export interface FrontProxyTrust extends CertificateTrust {
  /**
   * Common names of trusted proxies; if empty, every certificate that the authorities have signed is trusted.
   */
  readonly allowedNames: readonly string[];
  readonly headers: FrontProxyHeaders;
}

export interface AuthenticationOptions {
  readonly frontProxy: FrontProxyTrust | null;
  readonly clientCertificates: CertificateTrust | null;
  /** All token authenticators, combined by `firstOf`, with their cache. */
  readonly tokens: TokenAuthenticator;
  /** The audiences of this server. A token must be valid for one of them. */
  readonly ownAudiences: readonly string[];
  readonly allowAnonymous: boolean;
  readonly nowMilliseconds: () => number;
}

export async function authenticate(
  options: AuthenticationOptions,
  request: AuthenticationRequest,
): Promise<Identity> {
  const refusals: string[] = [];
  for (const step of [byFrontProxy, byCertificate, byHeader, byProtocol]) {
    const found = await step(options, request);
    if (found.kind === 'user') return { ...found, user: completeUser(found.user) };
    if (found.kind === 'refused') refusals.push(found.why);
  }
  if (refusals.length > 0) {
    return {
      kind: 'refused',
      why: refusals.length === 1 ? (refusals[0] as string) : `[${refusals.join(', ')}]`,
    };
  }
  return options.allowAnonymous
    ? { kind: 'user', user: anonymous, audiences: [] }
    : { kind: 'refused', why: 'no credentials' };
}

/** A cached token keeps giving the same object, so that RBAC can remember its bindings. */
const completeUser = oncePerObject(withAuthenticatedGroup);

/** Identifies the user of a token, for a TokenReview. */
export async function authenticateToken(
  options: AuthenticationOptions,
  token: string,
  audiences: readonly string[],
): Promise<Identity> {
  const found = await byToken(options, { kind: 'token', token }, audiences);
  if (found.kind === 'none') return { kind: 'refused', why: invalidToken };
  return found.kind === 'user' ? { ...found, user: withAuthenticatedGroup(found.user) } : found;
}

/**
 * Asks the authenticators one after the other. If none accepts the token, the reasons of all refusals are
 * joined.
 */
export function firstOf(authenticators: readonly TokenAuthenticator[]): TokenAuthenticator {
  return async (token, audiences, nowMilliseconds) => {
    const refusals: string[] = [];
    for (const authenticator of authenticators) {
      const verdict = await authenticator(token, audiences, nowMilliseconds);
      if (verdict.kind === 'user') return verdict;
      if (verdict.kind === 'refused') refusals.push(verdict.why);
    }
    return refusals.length === 0 ? unknownToken : refusedToken(refusals.join(', '));
  };
}

type Step = Identity | { readonly kind: 'none' };

const nothing: Step = { kind: 'none' };
const invalidToken = 'invalid bearer token';

function byFrontProxy(
  { frontProxy, nowMilliseconds }: AuthenticationOptions,
  request: AuthenticationRequest,
): Step {
  const [leaf] = request.certificates;
  if (frontProxy === null || leaf === undefined) return nothing;
  const why = checkCertificate(request.certificates, frontProxy, nowMilliseconds());
  if (why !== null) return { kind: 'refused', why };
  const name = commonNameOf(leaf);
  const { allowedNames, headers } = frontProxy;
  if (allowedNames.length > 0 && !allowedNames.includes(name)) {
    return { kind: 'refused', why: `x509: subject with cn=${name} is not in the allowed list` };
  }
  const user = readProxyHeaders(request.headers, headers);
  return user === null ? nothing : { kind: 'user', user, audiences: [] };
}

function byCertificate(options: AuthenticationOptions, { certificates }: AuthenticationRequest): Step {
  const { clientCertificates, nowMilliseconds } = options;
  const [leaf] = certificates;
  if (clientCertificates === null || leaf === undefined) return nothing;
  const why = checkCertificate(certificates, clientCertificates, nowMilliseconds());
  if (why !== null) return { kind: 'refused', why };
  const user = userOfCertificate(leaf);
  return user === null ? nothing : { kind: 'user', user, audiences: [] };
}

function byHeader(options: AuthenticationOptions, { headers }: AuthenticationRequest): Promise<Step> {
  return byToken(options, tokenOfHeader(headers), options.ownAudiences);
}

function byProtocol(options: AuthenticationOptions, { headers }: AuthenticationRequest): Promise<Step> {
  return byToken(options, tokenOfProtocols(headers), options.ownAudiences);
}

async function byToken(
  { tokens, nowMilliseconds }: AuthenticationOptions,
  presented: PresentedToken,
  audiences: readonly string[],
): Promise<Step> {
  switch (presented.kind) {
    case 'none':
      return nothing;
    case 'malformed':
      return { kind: 'refused', why: presented.why };
    case 'token': {
      const verdict = await tokens(presented.token, audiences, nowMilliseconds());
      if (verdict.kind === 'user') return verdict;
      const why = verdict.kind === 'unknown' ? invalidToken : `[${invalidToken}, ${verdict.why}]`;
      return { kind: 'refused', why };
    }
  }
}
