/** Sends HTTP requests to the sources of updates and manifests, through the machine's proxy. */
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { agentForUrl } from '../../kubernetes/apiserver/outgoing/proxy-agent.ts';
import { connectionError, DownloadError, retryMillisecondsOf, showUrl } from './download-error.ts';

const silenceMilliseconds = 60_000;
const maxRedirects = 5;
/** Firewalls of web servers refuse clients without a name. Hashes cover files as they are stored. */
const commonHeaders = { 'user-agent': 'trivet', 'accept-encoding': 'identity' };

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
  let url = asked;
  for (let redirects = 0; redirects <= maxRedirects; redirects += 1) {
    const response = await send(server, url, options).catch((error: Error) => {
      throw connectionError(url, error);
    });
    const { statusCode: status = 0, headers } = response;
    if (status < 300 || status > 399 || headers.location === undefined)
      return { server, asked, url, status, response };
    response.destroy();
    const next = URL.parse(headers.location, url.href);
    if (next === null || !/^https?:$/.test(next.protocol)) break;
    url = next;
  }
  throw new DownloadError(`The redirects of ${showUrl(asked)} lead to no file: correct the URL.`);
}

function send(server: Server, url: URL, { headers, body }: RequestOptions): Promise<IncomingMessage> {
  const credentials = url.origin === server.url.origin ? server.credentials : null;
  return new Promise((resolve, reject) => {
    const options = {
      method: body === undefined ? 'GET' : 'POST',
      headers: { ...commonHeaders, ...headers },
      ...(credentials === null ? {} : { auth: `${credentials.username}:${credentials.password}` }),
      agent: agentForUrl(url),
      timeout: silenceMilliseconds,
    };
    const sent = (url.protocol === 'https:' ? https : http).request(url, options, resolve);
    sent.on('timeout', () => sent.destroy(new Error('silent for a minute')));
    sent.on('error', reject);
    sent.end(body);
  });
}

/** Resolves with null if the body is longer than `maxBytes`. Rejects with `DownloadError`. */
export async function readBody(
  { url, response }: Pick<Answer, 'url' | 'response'>,
  maxBytes: number,
): Promise<Buffer | null> {
  try {
    if (Number(response.headers['content-length']) > maxBytes) return null;
    const pieces: Buffer[] = [];
    let sizeBytes = 0;
    for await (const piece of response as AsyncIterable<Buffer>) {
      sizeBytes += piece.length;
      if (sizeBytes > maxBytes) return null;
      pieces.push(piece);
    }
    return Buffer.concat(pieces);
  } catch (error) {
    throw connectionError(url, error as Error);
  } finally {
    response.destroy();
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
  const answer = `${status} ${http.STATUS_CODES[status] ?? ''}`.trim();
  return new DownloadError(
    `${showUrl(asked)} answers ${answer}: ${advice[status] ?? 'check the server'}.`,
    retryMillisecondsOf(response.headers['retry-after'], response.headers.date),
  );
}
