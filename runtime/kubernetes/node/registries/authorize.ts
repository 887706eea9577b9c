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

/** One request answers the challenges of this many servers. A further challenge counts as a refusal. */
const maxChallenges = 3;
const tokenSchema = z.object({ token: z.string().nullish(), access_token: z.string().nullish() });

/** Sends the requests for one repository, and keeps the token of each server that they reach. */
export class RegistrySession {
  readonly #connection: Connection;
  readonly #findLogin: () => Promise<Login | null>;
  readonly #authorizations = new Map<string, string>();

  constructor(connection: Connection, findLogin: () => Promise<Login | null>) {
    this.#connection = connection;
    this.#findLogin = findLogin;
  }

  /**
   * Any request can be challenged, because tokens expire during long downloads. The target of a redirect is
   * asked for an anonymous token, because the login belongs to the first server.
   */
  async get(url: URL, headers: Readonly<Record<string, string>>, method?: 'HEAD'): Promise<Answer> {
    for (const answered = new Set<string>(); ;) {
      const answer = await get(this.#connection, url, headers, method, this.#authorizations);
      const { origin } = answer.url;
      if (answer.response.statusCode !== 401 || answered.has(origin) || answered.size === maxChallenges)
        return answer;
      answered.add(origin);
      answer.response.destroy();
      const login = origin === url.origin ? await this.#findLogin() : null;
      try {
        const repository = repositoryIn(answer.url) ?? repositoryIn(url) ?? '';
        this.#authorizations.set(origin, await authorize(this.#connection, answer, repository, login));
      } catch (error) {
        if (origin !== url.origin && error instanceof StatusError && [401, 403].includes(error.status))
          return answer;
        throw error;
      }
    }
  }
}

function repositoryIn({ pathname }: URL): string | undefined {
  return /^\/v2\/(.+)\/(manifests|blobs)\/[^/]+$/.exec(pathname)?.[1];
}

/** Returns the header `authorization` with which to repeat the refused request. */
async function authorize(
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
