/**
 * Sends one request to a metadata server, with limits on size and time, without redirects or a proxy. The
 * caller must validate the answer.
 */

import type { IncomingMessage } from 'node:http';
import { httpRequest } from '../../base/host/http.ts';
import { randomInt } from '../../base/host/random.ts';
import { clearTimeout, setTimeout, timeoutSignal } from '../../base/host/time.ts';
import { readBody } from '../../base/http/read-body.ts';
import { MetadataError } from './metadata-error.ts';

const requestMilliseconds = 5_000;
/**
 * Time limit for opening a connection. It is short, because the server runs on the machine's own host. Also,
 * an attempt that starts before DHCP has finished never succeeds, so it is better to retry soon.
 */
const connectMilliseconds = 1_500;
const headerLimitBytes = 8 * 1024;
/** The largest accepted answer. It has room for user data of `userDataLimitBytes`, in base64 within JSON. */
const answerLimitBytes = 256 * 1024;

export interface MetadataServer {
  /** For messages: "EC2 metadata". */
  readonly name: string;
  readonly base: string;
  /** Aborts all requests. */
  readonly signal: AbortSignal;
}

export interface Question {
  readonly method?: 'GET' | 'PUT' | 'POST';
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Use a source port below 1024, because the service answers only such ports. Only root can use them. */
  readonly fromPrivilegedPort?: boolean;
  /** Status codes that are worth another try. */
  readonly notYet?: readonly number[];
  /** Refuse answers without this header. */
  readonly answerHeader?: readonly [name: string, value: string];
}

/**
 * Returns the body of a 200, or null for a 404. Rejects with `MetadataError` for any other status code, and
 * for any code in `notYet` (even 404).
 */
export async function askMetadata(server: MetadataServer, question: Question): Promise<Buffer | null> {
  const fail = (what: string, isTemporary: boolean): MetadataError =>
    new MetadataError(`${server.name}: ${what} for ${question.path.replace(/\?.*/, '')}`, isTemporary);
  const limit = AbortSignal.any([server.signal, timeoutSignal(requestMilliseconds)]);
  let answer: { message: IncomingMessage; body: Buffer | null };
  try {
    answer = await exchange(server.base, question, limit);
  } catch (error) {
    if (limit.aborted) throw fail('no complete answer in time', true);
    throw fail(`no answer (${(error as NodeJS.ErrnoException).code ?? (error as Error).message})`, true);
  }
  const { message, body } = answer;
  const status = message.statusCode ?? 0;
  const [name, value] = question.answerHeader ?? [];
  if (name !== undefined && message.headers[name] !== value) {
    throw fail(`an answer from another server (without the header ${name}: ${value})`, false);
  }
  if (question.notYet?.includes(status)) throw fail(`${status} (not yet)`, true);
  if (status === 404) return null;
  if (status !== 200)
    throw fail(`${status}${meaningOf(status)}`, status >= 500 || [408, 429].includes(status));
  if (body === null) throw fail(`more than ${answerLimitBytes / 1024} KiB`, false);
  return body;
}

function meaningOf(status: number): string {
  if (status >= 300 && status < 400) return ' (a redirect, which is not followed)';
  if (status === 401) return ' (the token is not accepted)';
  if (status === 403) return ' (is the metadata service switched off for this instance?)';
  if (status === 429) return ' (too many requests)';
  return status >= 500 ? ' (a fault of the server)' : '';
}

/** Sends one request, and returns the answer with its body. The body is null if it is too long. */
function exchange(
  base: string,
  { method = 'GET', path, headers = {}, body = '', fromPrivilegedPort = false }: Question,
  signal: AbortSignal,
): Promise<{ message: IncomingMessage; body: Buffer | null }> {
  const { hostname, port } = new URL(base);
  return new Promise((resolve, reject) => {
    const sent = httpRequest({
      host: hostname,
      port: port || 80,
      method,
      path,
      signal,
      agent: false,
      headers: { ...headers, accept: '*/*', connection: 'close' },
      maxHeaderSize: headerLimitBytes,
      // A new port each time, because the last one may still be in use.
      ...(fromPrivilegedPort ? { localPort: randomInt(512, 1024) } : {}),
    });
    sent.once('error', reject);
    const unconnected = setTimeout(
      () => sent.destroy(Object.assign(new Error('no connection'), { code: 'ETIMEDOUT' })),
      connectMilliseconds,
    );
    sent.once('socket', (socket) => socket.once('connect', () => clearTimeout(unconnected)));
    // An answer that switches protocols causes neither an error nor a response event.
    const onClose = (): void => {
      clearTimeout(unconnected);
      reject(new Error('no HTTP'));
    };
    sent.once('close', onClose);
    sent.once('response', (message) => {
      sent.off('close', onClose);
      readBody(message, answerLimitBytes).then((body) => resolve({ message, body }), reject);
    });
    // Some servers refuse a PUT without this header, even if it has no body.
    if (method !== 'GET') sent.setHeader('content-length', Buffer.byteLength(body));
    sent.end(body);
  });
}
