/** Sends requests with the key to one copy, through the API's proxy. */

import { timeoutSignal } from '../../../base/host/time.ts';
import { localRequest, readPieces } from '../../../kubernetes/apiserver/http/local-request.ts';
import { masterUser } from '../../../kubernetes/client/open-context.ts';
import type { Server } from '../../component.ts';
import { keyHeader, namespace, queryPort } from '../names.ts';

/** Sends a request to a path of VictoriaMetrics, and returns the answer. Rejects if it is an error. */
export type AskCopy = (path: string, body?: URLSearchParams | string) => Promise<string>;

export interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [seconds: number, value: string];
}

const limitMilliseconds = 30_000;
/** A longer answer is an error, so that it cannot exhaust the agent's memory. */
const maxAnswerBytes = 8 * 1024 * 1024;

export function openCopy(
  server: Server,
  { pod, key }: { readonly pod: string; readonly key: string },
): AskCopy {
  return async (path, body = '') => {
    const signal = timeoutSignal(limitMilliseconds);
    const bytes = Buffer.from(String(body));
    const headers = {
      [keyHeader.toLowerCase()]: key,
      'content-type': typeof body === 'string' ? 'text/plain' : 'application/x-www-form-urlencoded',
      'content-length': String(bytes.length),
    };
    const answer = await server.handleAs(
      masterUser,
      localRequest({
        method: body === '' ? 'GET' : 'POST',
        path: `/api/v1/namespaces/${namespace}/pods/${pod}:${queryPort}/proxy${path}`,
        headers,
        readBody: async () => bytes,
        signal,
      }),
    );
    const pieces: Uint8Array[] = [];
    let size = 0;
    const take = (piece: Uint8Array): void => {
      size += piece.length;
      if (size <= maxAnswerBytes) pieces.push(piece);
    };
    await readPieces(answer.body, take, signal);
    if (size > maxAnswerBytes) throw new Error(`${path}: the answer is too long`);
    const text = Buffer.concat(pieces).toString();
    if (answer.code >= 300) throw new Error(`${path}: status ${answer.code}: ${text.slice(-300)}`);
    return text;
  };
}

/** Evaluates an expression at the time of the copy's own clock. */
export async function query(ask: AskCopy, expression: string): Promise<readonly Series[]> {
  return JSON.parse(await ask('/api/v1/query', new URLSearchParams({ query: expression }))).data.result;
}
