/** Sends single requests to a node's Kubernetes API, with the operator's certificate. */
import type { IncomingMessage } from 'node:http';
import type { Agent } from 'node:https';
import { text } from 'node:stream/consumers';
import type { OperatorCertificate } from '../../admin/protocol.ts';
import { httpsRequest } from '../../base/host/http.ts';
import type { KubeconfigNode } from './kubeconfig.ts';

/** The operator's access to a node's Kubernetes API. */
export interface ApiAccess extends Pick<OperatorCertificate, 'certificate' | 'caCertificate'> {
  readonly node: KubeconfigNode;
  /** PKCS #8 in PEM. */
  readonly privateKey: string;
  /** Default: a new connection to `node` for each request. */
  readonly agent?: Agent;
}

/** The cluster has refused a request, or did not answer. */
export class AccessError extends Error {
  override readonly name = 'AccessError';
}

const limitMilliseconds = 60_000;

/** Reads an object or a list. Throws `AccessError`. */
export async function readFromApi(api: ApiAccess, path: string): Promise<unknown> {
  const answer = await ask(api, 'GET', path);
  requireSuccess(answer);
  return JSON.parse(answer.text);
}

interface ApiAnswer {
  readonly status: number;
  readonly text: string;
}

export function requireSuccess({ status, text }: ApiAnswer): void {
  if (status >= 200 && status < 300) return;
  let message = `status ${status}`;
  try {
    message = String((JSON.parse(text) as { readonly message?: unknown }).message ?? message);
  } catch {
    // The answer is not from the API server, so its text would not help.
  }
  throw new AccessError(`The Kubernetes API refused the request: ${message}`);
}

export async function ask(api: ApiAccess, method: string, path: string, body?: unknown): Promise<ApiAnswer> {
  const response = await openAnswer(api, method, path, body);
  const whole = await text(response).catch((error: Error) => Promise.reject(failureOf(api, error)));
  return { status: response.statusCode ?? 0, text: whole };
}

/** Resolves when the answer begins. The time limit also holds for each pause in it. */
export function openAnswer(api: ApiAccess, method: string, path: string, body?: unknown) {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const headers = { 'Content-Type': type, Accept: 'application/json, */*' };
  return new Promise<IncomingMessage>((resolve, reject) => {
    const options = { ...connectionOf(api), method, path, headers, timeout: limitMilliseconds };
    const request = httpsRequest(options, resolve);
    request.on('timeout', () => request.destroy(new Error('it took too long')));
    request.on('error', (error) => reject(failureOf(api, error)));
    const sent = body === undefined ? undefined : JSON.stringify(body);
    // Node sends the body of a DELETE without a length.
    if (sent !== undefined) request.setHeader('Content-Length', Buffer.byteLength(sent));
    request.end(sent);
  });
}

export function connectionOf({ node, certificate, caCertificate, privateKey, agent }: ApiAccess) {
  const tls = { key: privateKey, cert: certificate, ca: caCertificate, servername: 'kubernetes' };
  return { ...tls, host: node.host, port: node.port, agent: agent ?? false };
}

export function failureOf({ node }: ApiAccess, error: Error): AccessError {
  return new AccessError(`The Kubernetes API of ${node.name} does not answer: ${error.message}.`);
}
