/**
 * Forwards a request to an extension server and streams the response back. The user's identity is sent in
 * headers that only this server may set. If the client has sent such headers, they are removed, because the
 * extension server would trust them. (k8s.io/kube-aggregator/pkg/apiserver/handler_proxy.go)
 */

import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import { ApiError } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import type { HttpAnswer, HttpRequest } from '../http/exchange.ts';
import { textAnswer } from '../http/plain-answers.ts';
import { bodyOf, headersToPassOn, pathWithQuery, toAnswer } from '../outgoing/pass-on.ts';
import type { RemoteService } from './remote-services.ts';
import type { ServiceCaller } from './service-caller.ts';

/** Timeout for the response headers. The body has no timeout, because a watch does not end. */
const timeoutMilliseconds = 60_000;

export interface Way {
  readonly caller: ServiceCaller;
  /** Called if the server could not be reached. */
  readonly onUnreachable: () => void;
}

/** @throws ApiError (400) for a path that must not be forwarded */
export async function proxyRequest(
  way: Way,
  service: RemoteService,
  user: UserInfo,
  request: HttpRequest,
): Promise<HttpAnswer> {
  if (!isClear(request.path)) throw unclearPath();
  if (!service.isAvailable) return textAnswer(503, 'service unavailable\n');
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(new Error('context deadline exceeded')), timeoutMilliseconds);
  const from = request.remoteAddress === undefined ? [] : ['X-Forwarded-For', request.remoteAddress];
  const host = String(request.headers[':authority'] ?? request.headers.host ?? '');
  const forwarded = ['X-Forwarded-Host', host, 'X-Forwarded-Proto', 'https'];
  const headers = [...headersToPassOn(request), ...from, ...forwarded, 'X-Forwarded-Uri', request.path];
  try {
    const answer = await passRequest(way.caller, service, user, { request, headers, signal: late.signal });
    if (answer.code < 300 || answer.code > 399 || answer.headers.location === undefined) return answer;
    // Clients would follow the redirect, and send their credential there (CVE-2022-3172).
    if (typeof answer.body === 'function') await answer.body(() => {}, AbortSignal.abort()).catch(() => {});
    return textAnswer(502, 'the extension server has answered with a redirect, which is not passed on\n');
  } catch (error) {
    if (error instanceof ApiError) throw error;
    if (!request.signal.aborted) way.onUnreachable();
    const { reason } = late.signal as { readonly reason?: Error };
    return textAnswer(503, `error trying to reach service: ${(reason ?? (error as Error)).message}\n`);
  } finally {
    clearTimeout(timer);
  }
}

export interface PassedRequest {
  readonly request: HttpRequest;
  /** Alternating names and values, without the headers that identify the user. */
  readonly headers: readonly string[];
  /** Ends the wait for the response headers. */
  readonly signal?: AbortSignal;
}

/** Rejects if the server cannot be reached. */
export async function passRequest(
  caller: ServiceCaller,
  service: RemoteService,
  user: UserInfo,
  { request, headers, signal }: PassedRequest,
): Promise<HttpAnswer> {
  const { method, upgrade } = request;
  const path = pathWithQuery(request);
  const body = await bodyOf(request);
  const ending = signal === undefined ? request.signal : AbortSignal.any([signal, request.signal]);
  const wanted = { method, path, headers, body, user, signal: ending };
  return toAnswer(await (upgrade === undefined ? caller.call : caller.upgrade)(service, wanted));
}

/**
 * Whether the path is unambiguous. The extension server could interpret an ambiguous path differently, and so
 * serve something that this server has not authorized.
 */
function isClear(path: string): boolean {
  const segments = path.replace(/\/$/, '').split('/').slice(1).map(decodeURIComponent);
  return segments.every((segment) => !/^\.{0,2}$|[/\\]/.test(segment));
}

function unclearPath(): ApiError {
  const why =
    'the path must not have an empty segment, "." or "..", or a slash within a segment: the extension server could read it differently';
  return new ApiError('BadRequest', why);
}
