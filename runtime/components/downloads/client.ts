/** Sends HTTP requests to the sources of updates and manifests, through the machine's proxy. */
import { type IncomingMessage, STATUS_CODES } from 'node:http';
import { follow } from '../../base/http/follow.ts';
import { codeOf } from '../../base/http/http-error.ts';
import { readBody as readLimited } from '../../base/http/read-body.ts';
import { basicLogin } from '../../base/http/url-parts.ts';
import { connectionError, DownloadError, retryMillisecondsOf, showUrl } from './download-error.ts';

export interface Server {
  /** The configured address. Only its origin gets the credentials. */
  readonly url: URL;
  readonly credentials: { readonly username: string; readonly password: string } | null;
}

export interface RequestOptions {
  readonly headers: Readonly<Record<string, string>>;
  /** Makes the request a POST. */
  readonly body?: Buffer;
}

/** The caller must read `response` to its end, or destroy it. `readBody` and `refuse` do so. */
export interface Answer {
  readonly server: Server;
  readonly asked: URL;
  /** The address after all redirects. */
  readonly url: URL;
  readonly status: number;
  readonly response: IncomingMessage;
}

/** Follows redirects, and resolves with an answer of any other status. Rejects with `DownloadError`. */
export async function request(server: Server, asked: URL, options: RequestOptions): Promise<Answer> {
  const login = asked.origin === server.url.origin ? server.credentials : null;
  const headers = {
    ...options.headers,
    ...(login && { authorization: basicLogin(login.username, login.password) }),
  };
  let current = asked;
  const onRedirect = (next: URL) => {
    current = next;
  };
  try {
    const { url, response } = await follow(asked, { ...options, headers, onRedirect, mayLeaveTls: true });
    return { server, asked, url, status: response.statusCode ?? 0, response };
  } catch (error) {
    if (codeOf(error) !== 'BAD_REDIRECT') throw connectionError(current, error);
    throw new DownloadError(`The redirects of ${showUrl(asked)} lead to no file: correct the URL.`);
  }
}

/** Resolves with null if the body is longer than `maxBytes`. Rejects with `DownloadError`. */
export async function readBody(
  { url, response }: Pick<Answer, 'url' | 'response'>,
  maxBytes: number,
): Promise<Buffer | null> {
  try {
    return await readLimited(response, maxBytes);
  } catch (error) {
    throw connectionError(url, error);
  }
}

/**
 * Discards an answer with an unwanted status, and returns the error for it.
 * @param loginAdvice what to do if the server denies access
 */
export function refuse({ server, asked, url, status, response }: Answer, loginAdvice: string): DownloadError {
  response.destroy();
  const isWithheld = server.credentials !== null && url.origin !== server.url.origin;
  const login = isWithheld
    ? `it redirects to ${url.origin}, which does not get the password. If you trust that server, name it in the URL`
    : loginAdvice;
  const advice: Readonly<Record<number, string>> = {
    401: login,
    403: login,
    404: 'check the URL, and that it exists on the server',
    407: 'check the user and password of the machine’s proxy',
    429: 'the request is repeated later',
    511: 'the network demands a login',
  };
  const answer = `${status} ${STATUS_CODES[status] ?? ''}`.trim();
  return new DownloadError(
    `${showUrl(asked)} answers ${answer}: ${advice[status] ?? 'check the server'}.`,
    retryMillisecondsOf(response.headers),
  );
}
