/** Sends the HTTP requests of the registry client, through the user's proxy. */

import type { IncomingMessage } from 'node:http';
import { type Answer, follow } from '../../../base/http/follow.ts';
import { readBody } from '../../../base/http/read-body.ts';
import { type SendOptions, send } from '../../../base/http/send.ts';
import { RegistryError } from './errors.ts';

export interface Connection {
  /** Authorities in PEM, besides those of this machine. */
  readonly certificates: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
  readonly signal?: AbortSignal;
}

type Headers = Readonly<Record<string, string>>;

const silenceMilliseconds = 30_000;
const maxDocumentBytes = 2 ** 22;

/** Follows redirects. */
export function get(
  connection: Connection,
  url: URL,
  headers: Headers,
  method: 'GET' | 'HEAD' = 'GET',
  authorizations?: ReadonlyMap<string, string>,
): Promise<Answer> {
  return follow(url, { ...optionsOf(connection), headers, method, authorizations });
}

/** Follows no redirect, because the body has a credential. */
export function post(
  connection: Connection,
  url: URL,
  headers: Headers,
  body: string,
): Promise<IncomingMessage> {
  return send(url, { ...optionsOf(connection), headers, body });
}

function optionsOf({ certificates, environment, signal }: Connection): SendOptions {
  return { trust: { also: certificates.join('\n') }, environment, signal, silenceMilliseconds };
}

export async function readAnswer(response: IncomingMessage): Promise<Buffer> {
  const body = await readBody(response, maxDocumentBytes);
  if (body === null) throw notARegistry();
  return body;
}

export function notARegistry(): RegistryError {
  return new RegistryError(
    'the answer is not that of a registry: check the host, and whether a proxy or a login page answers instead.',
  );
}
