/**
 * Fetches the keys of an OpenID Connect provider through its discovery document, and caches them. For a token
 * with an unknown key, the keys are fetched again, but at most every ten seconds.
 */
import { createPublicKey, type KeyObject, type webcrypto } from 'node:crypto';
import { follow } from '../../../base/http/follow.ts';
import { codeOf, reasonOf, remedyOf } from '../../../base/http/http-error.ts';
import { messageOf } from '../../../base/message-of.ts';
import { orNull } from '../../../base/or-null.ts';
import { listAt, stringAt } from '../../api/objects/read-path.ts';
import { readAnswer } from '../outgoing/read-answer.ts';
import { type ProviderKeys, slashAdvice } from './oidc.ts';
import type { VerificationKey } from './token-keys.ts';

export interface ProviderOptions {
  readonly issuer: string;
  /**
   * The authorities that sign the provider's certificate, in PEM; null for those that the machine trusts.
   */
  readonly ca: string | null;
}

/**
 * Fetches a JSON document over HTTPS. Rejects if the document is missing, invalid or too large, or if the
 * response takes too long.
 */
export type FetchDocument = (url: string) => Promise<unknown>;

/**
 * The shortest time between two attempts to fetch the keys. Without this pause, every token with an unknown
 * key would cause a request to the provider.
 */
const minPauseMilliseconds = 10_000;
/** Cached keys are fetched again after this time, so that a revoked key does not stay trusted. */
const maxAgeMilliseconds = 60 * 60 * 1_000;
const maxDocumentBytes = 1024 * 1024;
const requestTimeoutMilliseconds = 10_000;
/**
 * Limit on the keys of a provider. Further keys are ignored. The limit is needed because a token without a
 * key ID is checked against every key.
 */
const maxKeys = 64;

export function providerKeys(issuer: string, fetchDocument: FetchDocument): ProviderKeys {
  let known: readonly VerificationKey[] = [];
  let fetchedAtMilliseconds = Number.NEGATIVE_INFINITY;
  let askedAtMilliseconds = Number.NEGATIVE_INFINITY;
  let running: Promise<void> | null = null;
  const find = (keyId: string): readonly KeyObject[] =>
    known.filter((one) => keyId === '' || one.keyId === keyId).map(({ key }) => key);
  const refresh = async (nowMilliseconds: number): Promise<void> => {
    askedAtMilliseconds = nowMilliseconds;
    known = await fetchKeys(issuer, fetchDocument);
    fetchedAtMilliseconds = nowMilliseconds;
  };
  return async (keyId, nowMilliseconds) => {
    // The clock may have been set back.
    const isWanted =
      find(keyId).length === 0 || Math.abs(nowMilliseconds - fetchedAtMilliseconds) > maxAgeMilliseconds;
    if (
      isWanted &&
      running === null &&
      Math.abs(nowMilliseconds - askedAtMilliseconds) >= minPauseMilliseconds
    ) {
      running = refresh(nowMilliseconds).finally(() => {
        running = null;
      });
    }
    // Concurrent callers wait for the same request. If it fails, known keys are still used.
    if (isWanted && running !== null) {
      await running.catch((error: unknown) => {
        if (find(keyId).length === 0) throw error;
      });
    }
    return find(keyId);
  };
}

/** Fetches the keys once. Resolves with null, or with the fault and its correction, to follow a colon. */
export async function tryProvider(issuer: string, fetchDocument: FetchDocument): Promise<string | null> {
  const otherwise = 'check "issuer" in api.oidc, and the network';
  try {
    const keys = await fetchKeys(issuer, fetchDocument);
    return keys.length > 0 ? null : 'it publishes no key for signatures; give it an RSA or ECDSA key';
  } catch (error) {
    if (error instanceof IssuerError) return error.message;
    if (error instanceof SyntaxError) return `its answer is not JSON; ${otherwise}`;
    const authority = 'set "ca" in api.oidc to the CA of its certificate';
    const reason = codeOf(error) === '' ? messageOf(error) : `the connection fails (${reasonOf(error)})`;
    return `${reason}; ${remedyOf(error, { authority, otherwise })}`;
  }
}

/** The message contains the correction. */
class IssuerError extends Error {}

/** Fetches over HTTPS only, also after redirects, and with limits on size and time. */
export function fetchFrom({ issuer, ca }: ProviderOptions, signal?: AbortSignal): FetchDocument {
  if (new URL(issuer).protocol !== 'https:')
    throw new Error('The URL of an OIDC provider must begin with https');
  return async (url) => {
    if (!/^https:/i.test(url)) throw new Error(`${url} does not begin with https`);
    const { response } = await follow(new URL(url), {
      headers: { accept: 'application/json' },
      trust: { only: ca ?? '' },
      signal,
      limitMilliseconds: requestTimeoutMilliseconds,
    });
    const bytes = await readAnswer(response, maxDocumentBytes);
    if (response.statusCode !== 200) throw new Error(`${url} answered ${response.statusCode}`);
    return JSON.parse(bytes.toString());
  };
}

async function fetchKeys(issuer: string, fetchDocument: FetchDocument): Promise<readonly VerificationKey[]> {
  const address = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const configuration = await fetchDocument(address);
  const named = stringAt(configuration, 'issuer');
  if (named !== issuer) {
    const advice =
      slashAdvice(issuer, named) ?? 'copy "issuer" from its /.well-known/openid-configuration to api.oidc';
    throw new IssuerError(`the issuer did not match the one that the provider names; ${advice}`);
  }
  const jwksUri = stringAt(configuration, 'jwks_uri');
  if (!jwksUri.startsWith('https://'))
    throw new Error(`The URL of the provider's keys must begin with https: ${jwksUri}`);
  return listAt(await fetchDocument(jwksUri), 'keys')
    .slice(0, maxKeys)
    .flatMap(readKey);
}

/** Leaves out keys that are not for signatures, and keys that cannot be read. */
function readKey(value: unknown): readonly VerificationKey[] {
  const use = stringAt(value, 'use');
  if (use !== '' && use !== 'sig') return [];
  const key = orNull(() => createPublicKey({ key: value as webcrypto.JsonWebKey, format: 'jwk' }));
  return key === null ? [] : [{ key, keyId: stringAt(value, 'kid') }];
}
