/** Sends the HTTP request of a probe or hook, and follows redirects. (pkg/probe/http) */

import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { realClock } from '../../../base/clock.ts';
import { servedKubernetes } from '../../../base/kubernetes-version.ts';
import type { HTTPGetAction, HTTPHeader } from '../../api/schemas/generated/types/api-core-v1.ts';
import { type Probed, portOf } from './probed.ts';

interface Target {
  readonly isSecure: boolean;
  readonly host: string;
  readonly port: number;
  readonly path: string;
}

type Headers = Readonly<Record<string, string | string[]>>;

const maxRedirects = 10;
/** The connection is closed after this many characters of an answer. */
const maxBody = 10 * 1024;

/**
 * Returns the last answer, or the reason why there was no answer. A redirect to another host is not followed,
 * but returned. Rejects if the request is invalid, for example because of its port.
 */
export async function getHttp(
  { path = '/', port, host, scheme = 'HTTP', httpHeaders = [] }: HTTPGetAction,
  probed: Probed,
  milliseconds: number,
  {
    signal,
    purpose = 'probe',
  }: { readonly signal?: AbortSignal; readonly purpose?: 'probe' | 'lifecycle' } = {},
): Promise<Answer | string> {
  const headers = headersOf(httpHeaders, `kube-${purpose}/${servedKubernetes}`);
  let target: Target = {
    isSecure: scheme === 'HTTPS',
    host: host || probed.host,
    port: portOf(port, probed.container),
    path: requestPath(path),
  };
  const endMilliseconds = performance.now() + milliseconds;
  for (let redirects = 0; redirects < maxRedirects; redirects += 1) {
    const answer = await ask(target, headers, endMilliseconds - performance.now(), signal);
    if (typeof answer === 'string') return answer;
    const next = answer.code >= 300 && answer.code < 400 ? redirected(target, answer.location) : null;
    if (next === null) return answer;
    target = next;
  }
  return `stopped after ${maxRedirects} redirects`;
}

/** A name may be given several times. An empty value removes a header that is sent by default. */
function headersOf(own: readonly HTTPHeader[], userAgent: string): Headers {
  const headers = new Map<string, string | string[]>([
    ['user-agent', userAgent],
    ['accept', '*/*'],
  ]);
  for (const [name, same] of Map.groupBy(own, (one) => one.name.toLowerCase())) {
    const values = same.map(({ value }) => value ?? '');
    const [first = ''] = values;
    if (first === '' && (headers.has(name) || name === 'host')) headers.delete(name);
    else headers.set(name, name === 'host' ? first : values);
  }
  return Object.fromEntries(headers);
}

/**
 * Reads the text as a URL, and keeps its path and query. Escapes spaces and all characters outside of ASCII.
 */
function requestPath(text: string): string {
  return text
    .replace(/^(https?:\/\/[^/?#]*)?\/?/, '/')
    .replace(/#.*/s, '')
    .replace(/[^\x21-\x7e]+/g, encodeURIComponent);
}

interface Answer {
  readonly body: string;
  readonly code: number;
  /** The `Location` header. */
  readonly location: string | undefined;
}

function ask(
  { isSecure, ...target }: Target,
  headers: Headers,
  milliseconds: number,
  signal: AbortSignal | undefined,
): Promise<Answer | string> {
  return new Promise((resolve) => {
    let answer: Answer | null = null;
    const settle = (why: string): void => {
      callOff();
      resolve(answer ?? why);
      request.destroy();
    };
    // Read the body, because servers log an error if the client leaves while they write.
    const onAnswer = (message: http.IncomingMessage): void => {
      const received = { code: message.statusCode ?? 0, location: message.headers.location, body: '' };
      answer = received;
      message.setEncoding('utf8').on('data', (text: string) => {
        received.body += text;
        if (received.body.length >= maxBody) settle('');
      });
      message.on('close', () => settle(''));
    };
    const options = { ...target, headers, signal };
    // With `agent: false`, Node would create a whole pool of connections for each request.
    const createConnection = () => net.connect({ host: target.host, port: target.port });
    // Like upstream, do not check the certificate.
    const request = isSecure
      ? https.get({ ...options, agent: false, rejectUnauthorized: false }, onAnswer)
      : http.get({ ...options, createConnection, defaultPort: 80 }, onAnswer);
    request.on('error', (error) => settle(error.message));
    const callOff = realClock.after(milliseconds, () => settle('context deadline exceeded'));
  });
}

/** Returns null if there is no valid location, or if it is on another host. */
function redirected({ isSecure, host, port, path }: Target, location = ''): Target | null {
  const name = host.includes(':') ? `[${host}]` : host;
  const from = `${isSecure ? 'https' : 'http'}://${name}:${port}${path}`;
  const url = location === '' ? null : URL.parse(location, from);
  if (url === null || url.hostname !== URL.parse(from)?.hostname || !/^https?:$/.test(url.protocol))
    return null;
  const isNextSecure = url.protocol === 'https:';
  const usualPort = isNextSecure ? 443 : 80;
  return {
    isSecure: isNextSecure,
    host,
    port: url.port === '' ? usualPort : Number(url.port),
    path: url.pathname + url.search,
  };
}
