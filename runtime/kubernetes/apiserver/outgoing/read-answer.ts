/** Reads the answer of another server, with a limit. */
import type { IncomingMessage } from 'node:http';
import { readBody } from '../../../base/http/read-body.ts';

/** Rejects if the answer is too large or incomplete; the connection is then closed. */
export async function readAnswer(response: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const body = await readBody(response, maxBytes);
  if (body === null) throw new Error(`the answer is longer than ${maxBytes} bytes, which is too large`);
  return body;
}
