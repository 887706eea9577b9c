/** Answers a registry's challenge: Basic, or Docker's token login with its OAuth 2 variant. */

import * as z from 'zod';
import { type Answer, isAsSafe } from '../../../base/http/follow.ts';
import { StatusError } from '../../../base/http/http-error.ts';
import { RegistryError } from './errors.ts';
import { type Connection, get, notARegistry, post, readAnswer } from './send.ts';

export type Login =
  | { readonly kind: 'password'; readonly basic: string }
  /** An `identity` token is exchanged for an `access` token. */
  | { readonly kind: 'identity' | 'access'; readonly token: string };

const tokenSchema = z.object({ token: z.string().nullish(), access_token: z.string().nullish() });

/** Returns the header `authorization` with which to repeat the refused request. */
export async function authorize(
  connection: Connection,
  refused: Answer,
  repository: string,
  login: Login | null,
): Promise<string> {
  const challenge = refused.response.headers['www-authenticate'] ?? '';
  if (login?.kind === 'access') return `Bearer ${login.token}`;
  const bearer = /(?:^|,)\s*Bearer\s(.*)/i.exec(challenge)?.[1];
  if (bearer === undefined) {
    if (login?.kind === 'password') return login.basic;
    throw new StatusError(refused.response);
  }
  const realm = URL.parse(parameterOf(bearer, 'realm'));
  if (realm === null || !isAsSafe(realm, refused.url))
    throw new RegistryError(
      `${refused.url.host} names no login server with TLS: correct the registry’s "realm".`,
    );
  const query = {
    service: parameterOf(bearer, 'service'),
    scope: parameterOf(bearer, 'scope') || `repository:${repository}:pull`,
  };
  const response = await requestToken(connection, realm, query, login);
  const body = await readAnswer(response);
  // OAuth 2 refuses an expired token with 400.
  if (response.statusCode !== 200)
    throw new StatusError(response, response.statusCode === 400 ? 401 : undefined);
  return `Bearer ${tokenIn(body)}`;
}

function parameterOf(challenge: string, name: string): string {
  const [, quoted, plain = ''] =
    new RegExp(`(?:^|[\\s,])${name}=(?:"([^"]*)"|([^\\s,]*))`, 'i').exec(challenge) ?? [];
  return quoted ?? plain;
}

async function requestToken(
  connection: Connection,
  realm: URL,
  query: Readonly<Record<string, string>>,
  login: Login | null,
): Promise<Answer['response']> {
  if (login?.kind === 'identity') {
    const form = new URLSearchParams({
      ...query,
      grant_type: 'refresh_token',
      client_id: 'trivet',
      refresh_token: login.token,
    });
    return post(connection, realm, { 'content-type': 'application/x-www-form-urlencoded' }, String(form));
  }
  const url = new URL(realm);
  for (const [name, value] of Object.entries(query)) if (value !== '') url.searchParams.set(name, value);
  return (await get(connection, url, login?.kind === 'password' ? { authorization: login.basic } : {}))
    .response;
}

function tokenIn(body: Buffer): string {
  try {
    const { token, access_token } = tokenSchema.parse(JSON.parse(body.toString()));
    return z.string().parse(token || access_token);
  } catch {
    throw notARegistry();
  }
}
