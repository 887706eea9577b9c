/** Sends requests to a Kubernetes API exactly as they are written, also those that kubectl would correct. */
import { once } from 'node:events';
import https from 'node:https';
import { text } from 'node:stream/consumers';

export interface Request {
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string | string[]>>;
  readonly body?: unknown;
}

/** Sends a request with a token. Without one, it comes from the administrator; with '', from nobody. */
export type Send = (
  request: Request,
  token?: string,
) => Promise<{ readonly code: number; readonly text: string }>;

/** @param port on loopback */
export function senderFor(
  port: number,
  administrator: { readonly cert: string; readonly key: string },
): Send {
  const options = { keepAlive: true, rejectUnauthorized: false };
  const [own, others] = [new https.Agent({ ...options, ...administrator }), new https.Agent(options)];
  return async ({ method, path, headers, body }, token) => {
    const all = {
      'content-type': 'application/json',
      ...headers,
      ...(token && { authorization: `Bearer ${token}` }),
    };
    const request = https.request({
      host: '127.0.0.1',
      port,
      method,
      path,
      headers: all,
      agent: token === undefined ? own : others,
    });
    // A server that refuses a large body closes the connection while the rest is still being sent.
    request.on('error', () => {});
    const [response] = await once(
      request.end(typeof body === 'string' ? body : JSON.stringify(body)),
      'response',
    );
    return { code: response.statusCode, text: await text(response) };
  };
}
