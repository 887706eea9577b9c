/**
 * Lets a component call itself on another node, as a POST to `nodes/NAME/proxy/calls/CALL`. Unlike pages,
 * calls are only for the API server's own user. Components use it through `call-table.ts`.
 */

import { addAbortListener, once } from 'node:events';
import { PassThrough } from 'node:stream';
import { setInterval } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import type { UserInfo } from '../../kubernetes/api/user.ts';
import type { HttpAnswer, HttpRequest, Stream } from '../../kubernetes/apiserver/http/exchange.ts';
import { localRequest } from '../../kubernetes/apiserver/http/local-request.ts';
import { jsonAnswer, textAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import type { NodeCall, NodeServices } from '../component.ts';

const lookMilliseconds = 5_000;
/** A busy machine misses some reports. That must not end a long call, such as the backup of a volume. */
const minOfflineLooks = 3;

export interface Services extends Pick<NodeServices, 'server'> {
  readonly members: Pick<NodeServices['members'], 'isOnline'>;
}
type Call = [services: Services, node: string, call: string, params: unknown, signal: AbortSignal];

const bytesType = 'application/octet-stream';

/** A call has no time limit, but ends when the node stays offline. Rejects with a full sentence. */
export function callNode(...call: Call): Promise<unknown> {
  return send(null, ...call);
}

/** Like `callNode`, for a call whose result is a `Stream`. The reader sets the pace. */
export async function* streamFromNode(
  ...[services, node, call, params, caller]: Call
): AsyncGenerator<Buffer> {
  const left = new AbortController();
  const signal = AbortSignal.any([caller, left.signal]);
  const pieces = new PassThrough();
  const sink = async (bytes: Uint8Array): Promise<void> => {
    if (!pieces.write(bytes)) await once(pieces, 'drain', { signal });
  };
  send(sink, services, node, call, params, signal).then(
    () => pieces.end(),
    (error: Error) => pieces.destroy(signal.reason ?? error),
  );
  try {
    yield* pieces;
  } finally {
    left.abort();
  }
}

async function send(
  sink: Parameters<Stream>[0] | null,
  ...[{ server, members }, node, call, params, caller]: Call
) {
  const offline = new AbortController();
  const look = () => members.isOnline(node) || offline.abort(new Error(`${node} is offline.`));
  const signal = AbortSignal.any([caller, offline.signal]);
  look();
  signal.throwIfAborted();
  let offlineLooks = 0;
  using _looking = setInterval(() => {
    offlineLooks = members.isOnline(node) ? 0 : offlineLooks + 1;
    if (offlineLooks >= minOfflineLooks) look();
  }, lookMilliseconds);
  const headers = { 'content-type': 'application/json' };
  const answer = server.handleAs(
    masterUser,
    localRequest({
      method: 'POST',
      path: `/api/v1/nodes/${encodeURIComponent(node)}/proxy/calls/${call}`,
      headers,
      readBody: async () => Buffer.from(JSON.stringify(params)),
      signal,
    }),
  );
  // Without a quorum, the API may not notice the signal for long.
  const aborted = Promise.withResolvers<never>();
  using _listening = addAbortListener(signal, () => aborted.reject(signal.reason));
  const { code, body, headers: answered } = await Promise.race([answer, aborted.promise]);
  signal.throwIfAborted();
  if (sink && typeof body === 'function' && answered['content-type'] === bytesType)
    return await body(sink, signal);
  const pieces = typeof body === 'function' ? [] : [...body];
  if (typeof body === 'function') await body((bytes) => void pieces.push(bytes), signal);
  const text = Buffer.concat(pieces).toString();
  const { result, error, message = text.trim() } = text.startsWith('{') ? JSON.parse(text) : ({} as never);
  if (code !== 200) throw new Error(`${node} has not answered (${message}).`);
  if (error !== undefined) throw new Error(error);
  return result;
}

/** @param call null if no running component has it */
export async function answerCall(
  call: NodeCall | null,
  request: HttpRequest,
  user: UserInfo,
): Promise<HttpAnswer> {
  if (user.name !== masterUser.name || request.method !== 'POST')
    return textAnswer(403, 'only members of the cluster use this path\n');
  if (call === null) return textAnswer(503, 'the component does not run\n');
  try {
    const params = JSON.parse(Buffer.from(await request.readBody()).toString());
    const result = (await call(params, request.signal)) ?? null;
    if (typeof result !== 'function') return jsonAnswer(200, { result });
    return { code: 200, headers: { 'content-type': bytesType }, body: result as Stream };
  } catch (error) {
    return jsonAnswer(200, { error: messageOf(error) });
  }
}
