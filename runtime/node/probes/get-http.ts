/** Sends the HTTP request of a probe or hook, and follows redirects. (pkg/probe/http) */
import http from 'node:http';
import https from 'node:https';
import type { HTTPGetAction } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import { type Probed, portOf } from './probed.ts';

interface Target {
  readonly isSecure: boolean;
  readonly host: string;
  readonly port: number;
  readonly path: string;
}

const maxRedirects = 10;

/**
 * Returns the status code of the last answer, or the reason why there was no answer. A redirect to another
 * host is not followed: the status code of the redirect itself is returned. Rejects if the request is
 * invalid, for example because of its port.
 */
export async function getHttp(
  { path = '/', port, host, scheme = 'HTTP', httpHeaders = [] }: HTTPGetAction,
  probed: Probed,
  milliseconds: number,
  signal?: AbortSignal,
): Promise<number | string> {
  const headers: Record<string, string> = { 'user-agent': 'kube-probe/1.32', accept: '*/*' };
  for (const { name, value } of httpHeaders) headers[name.toLowerCase()] = value;
  let target: Target = {
    isSecure: scheme === 'HTTPS',
    host: host || probed.host,
    port: portOf(port, probed.container),
    // Escape spaces and all characters outside of ASCII, like upstream.
    path: path.replace(/[^\x21-\x7e]+/g, encodeURIComponent),
  };
  const endMs = performance.now() + milliseconds;
  for (let redirects = 0; redirects < maxRedirects; redirects += 1) {
    const answer = await ask(target, headers, endMs - performance.now(), signal);
    if (typeof answer === 'string') return answer;
    const next = answer.code >= 300 && answer.code < 400 ? redirected(target, answer.location) : null;
    if (next === null) return answer.code;
    target = next;
  }
  return `stopped after ${maxRedirects} redirects`;
}

interface Answer {
  readonly code: number;
  /** The `Location` header. */
  readonly location: string | undefined;
}

function ask(
  { isSecure, ...target }: Target,
  headers: Readonly<Record<string, string>>,
  milliseconds: number,
  signal: AbortSignal | undefined,
): Promise<Answer | string> {
  return new Promise((resolve) => {
    const settle = (result: Answer | string): void => {
      clearTimeout(timer);
      resolve(result);
      request.destroy();
    };
    const onAnswer = ({ statusCode = 0, headers: sent }: http.IncomingMessage): void =>
      settle({ code: statusCode, location: sent.location });
    const options = { ...target, headers, signal, agent: false } as const;
    // Like upstream, do not check the certificate.
    const request = isSecure
      ? https.get({ ...options, rejectUnauthorized: false }, onAnswer)
      : http.get(options, onAnswer);
    request.on('error', (error) => settle(error.message));
    const timer = setTimeout(() => settle('context deadline exceeded'), milliseconds);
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
