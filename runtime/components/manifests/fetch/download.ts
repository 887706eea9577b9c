/** Sends one HTTP request to a source, through the machine's proxy, and reads the answer into memory. */
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { agentForUrl } from '../../../kubernetes/apiserver/outgoing/proxy-agent.ts';
import type { Credentials } from './fetched.ts';
import { requireWithin } from './limits.ts';
import { SourceError } from './source-error.ts';

const silenceMilliseconds = 30_000;
const maxRedirects = 5;

export interface Server {
  /** The configured address. Only its origin gets the credentials. */
  readonly url: URL;
  readonly credentials: Credentials | null;
}

export interface Posted {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export interface Download {
  /** The address after all redirects. */
  readonly url: URL;
  readonly bytes: Buffer;
}

/** Follows redirects, because release pages and Git hosts use them. Rejects with `SourceError`. */
export async function download(server: Server, first: URL, posted?: Posted): Promise<Download> {
  let url: URL | null = first;
  for (let redirects = 0; redirects <= maxRedirects && url !== null; redirects += 1) {
    const at: URL = url;
    const credentials = at.origin === server.url.origin ? server.credentials : null;
    const response = await send(at, credentials, posted).catch(unreachable(at));
    try {
      const { statusCode = 0, headers } = response;
      if (statusCode === 200) return { url: at, bytes: await readBody(response).catch(unreachable(at)) };
      if (statusCode < 300 || statusCode > 399 || headers.location === undefined)
        throw refused(first, statusCode, credentials !== null);
      url = URL.parse(headers.location, at.href);
      if (url !== null && !/^https?:$/.test(url.protocol)) break;
    } finally {
      response.destroy();
    }
  }
  throw new SourceError(`The redirects of ${showUrl(first)} lead to no file: correct the URL.`);
}

/** Leaves out the query, which can contain a token. */
export function showUrl({ origin, pathname }: URL): string {
  return origin + pathname;
}

/** @throws SourceError if the answer is a web page */
export function refuseWebPage(bytes: Buffer, url: URL): void {
  if (!/^\s*<(!doctype|html|head|body|meta|script|\?xml|!--)/i.test(bytes.toString('utf8', 0, 500))) return;
  throw new SourceError(
    `${showUrl(url)} answers with a web page: check the URL, and whether a proxy or a login page answers instead of the server.`,
  );
}

function send(url: URL, credentials: Credentials | null, posted?: Posted): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const options = {
      method: posted === undefined ? 'GET' : 'POST',
      // Some Git hosts speak Git's protocol only to clients whose name begins with "git/".
      headers: { 'user-agent': 'git/trivet', 'cache-control': 'no-cache', ...posted?.headers },
      auth: credentials === null ? null : `${credentials.username}:${credentials.password}`,
      agent: agentForUrl(url),
      timeout: silenceMilliseconds,
    };
    const request = (url.protocol === 'https:' ? https : http).request(url, options, resolve);
    request.on('timeout', () => request.destroy(new Error('silent for 30 seconds')));
    request.on('error', reject);
    request.end(posted?.body);
  });
}

async function readBody(response: IncomingMessage): Promise<Buffer> {
  requireWithin('downloadBytes', Number(response.headers['content-length'] ?? 0));
  const pieces: Buffer[] = [];
  let sizeBytes = 0;
  for await (const piece of response as AsyncIterable<Buffer>) {
    sizeBytes += piece.length;
    requireWithin('downloadBytes', sizeBytes);
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}

function unreachable({ origin }: URL): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    if (error instanceof SourceError) throw error;
    // Prefer the code, because the message of a proxy's error contains the proxy's password.
    const reason = error.code ?? error.message;
    throw new SourceError(`The connection to ${origin} fails (${reason}): ${adviceFor(reason)}.`);
  };
}

function adviceFor(reason: string): string {
  if (/CERT_(NOT_YET_VALID|HAS_EXPIRED)/.test(reason))
    return 'check this machine’s clock and the dates of the server’s certificate';
  if (/CERT|UNABLE_TO_VERIFY/.test(reason))
    return 'check the server’s certificate, or add its authority to "certificates" in the recipe';
  return reason.includes('PROXY') ? 'check the machine’s proxy' : 'check the URL and the network';
}

function refused(url: URL, status: number, hasCredentials: boolean): SourceError {
  const login = hasCredentials
    ? 'check the username and password in the source’s Secret'
    : 'if the source is private, put a username and password into a Secret, and name it in "login"';
  const advice: Readonly<Record<number, string>> = {
    401: login,
    403: login,
    404: 'check the URL, and that it exists on the server',
    407: 'check the user and password of the machine’s proxy',
    511: 'the network demands a login',
  };
  const answer = `${status} ${http.STATUS_CODES[status] ?? ''}`.trim();
  return new SourceError(`${showUrl(url)} answers ${answer}: ${advice[status] ?? 'check the server'}.`);
}
