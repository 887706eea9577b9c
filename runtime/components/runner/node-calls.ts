/**
 * Lets a component call itself on another node, as a POST to `nodes/NAME/proxy/calls/CALL`. Unlike pages,
 * calls are only for the API server's own user.
 */
import { messageOf } from '../../base/message-of.ts';
import type { UserInfo } from '../../kubernetes/api/user.ts';
import type { HttpAnswer, HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import { jsonAnswer, textAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import type { NodeCall, NodeServices } from '../component.ts';

const lookMilliseconds = 5_000;

/** A call has no time limit, but ends when the node goes offline. Rejects with a full sentence. */
export async function callNode<Result>(
  { server, members }: Pick<NodeServices, 'server' | 'members'>,
  node: string,
  call: string,
  params: object,
  caller: AbortSignal,
): Promise<Result> {
  const offline = new AbortController();
  const look = () => members.isOnline(node) || offline.abort(new Error(`${node} is offline.`));
  const signal = AbortSignal.any([caller, offline.signal]);
  look();
  signal.throwIfAborted();
  using _looking = setInterval(look, lookMilliseconds);
  const headers = { 'content-type': 'application/json' };
  const { code, body } = await server.handleAs(masterUser, {
    method: 'POST',
    path: `/api/v1/nodes/${encodeURIComponent(node)}/proxy/calls/${call}`,
    query: new URLSearchParams(),
    headers,
    rawHeaders: Object.entries(headers).flat(),
    certificates: () => [],
    readBody: async () => Buffer.from(JSON.stringify(params)),
    signal,
  });
  signal.throwIfAborted();
  const pieces = typeof body === 'function' ? [] : [...body];
  if (typeof body === 'function') await body((bytes) => void pieces.push(bytes), signal);
  const text = Buffer.concat(pieces).toString();
  if (code === 405) throw new Error(`${node} runs an earlier version: update it.`);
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
    return jsonAnswer(200, { result: (await call(params, request.signal)) ?? null });
  } catch (error) {
    return jsonAnswer(200, { error: messageOf(error) });
  }
}
