/** Sends single requests to a node's Kubernetes API, with the operator's certificate. */
import type { OperatorCertificate } from '../../admin/protocol.ts';
import { httpsRequest } from '../../base/host/http.ts';
import type { KubeconfigNode } from './kubeconfig.ts';

/** The operator's access to a node's Kubernetes API. */
export interface ApiAccess extends Pick<OperatorCertificate, 'certificate' | 'caCertificate'> {
  readonly node: KubeconfigNode;
  /** PKCS #8 in PEM. */
  readonly privateKey: string;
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

export function ask(api: ApiAccess, method: string, path: string, body?: unknown): Promise<ApiAnswer> {
  const { node, certificate, caCertificate, privateKey } = api;
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void =>
      reject(new AccessError(`The Kubernetes API of ${node.name} does not answer: ${error.message}.`));
    const request = httpsRequest(
      {
        host: node.host,
        port: node.port,
        method,
        path,
        key: privateKey,
        cert: certificate,
        ca: caCertificate,
        servername: 'kubernetes',
        headers: { 'Content-Type': 'application/json', Accept: 'application/json' },
        timeout: limitMilliseconds,
        agent: false,
      },
      (response) => {
        const pieces: Buffer[] = [];
        response.on('data', (piece: Buffer) => pieces.push(piece));
        response.on('error', fail);
        response.on('end', () =>
          resolve({ status: response.statusCode ?? 0, text: Buffer.concat(pieces).toString('utf8') }),
        );
      },
    );
    request.on('timeout', () => request.destroy(new Error('it took too long')));
    request.on('error', fail);
    const text = body === undefined ? undefined : JSON.stringify(body);
    // Node sends the body of a DELETE without a length.
    if (text !== undefined) request.setHeader('Content-Length', Buffer.byteLength(text));
    request.end(text);
  });
}
