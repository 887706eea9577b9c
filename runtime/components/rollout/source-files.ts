/** Reads single files of an update source. All functions reject with `FleetError`. */
import querystring from 'node:querystring';
import { gunzipSync } from 'node:zlib';
import { FleetError, TemporaryError } from '../../machine/updates/source/fleet-error.ts';
import { maxDocumentBytes } from '../../machine/updates/source/signed-document.ts';
import { type Answer, type RequestOptions, readBody, refuse, request } from '../downloads/client.ts';
import { type DownloadError, showUrl } from '../downloads/download-error.ts';
import { isClockSet } from '../windows.ts';

export const missingCodes = [404, 410];

/** An answer that has been in a cache for longer does not tell the time. */
const maxAgeSeconds = 300;

interface Document {
  readonly text: string;
  /** The server's time of day; null if the answer has no credible one. */
  readonly serverMilliseconds: number | null;
}

/** Returns null if the server answers with one of the codes in `missing`. */
export async function readDocument(
  base: string,
  name: string,
  missing: readonly number[],
): Promise<Document | null> {
  const answer = await get(base, name, { 'cache-control': 'no-cache', 'accept-encoding': 'gzip' });
  if (missing.includes(answer.status)) {
    answer.response.destroy();
    return null;
  }
  requireSuccess(answer);
  const bytes = await readBody(answer, maxDocumentBytes).catch(failTemporarily);
  const shown = showUrl(answer.asked);
  if (bytes === null)
    throw new FleetError(`${shown} is longer than 4 MiB, so it is not from an update source.`);
  const { date = '', age = 0, 'content-encoding': encoding = '' } = answer.response.headers;
  const time = Date.parse(date);
  const serverMilliseconds = isClockSet(time) && Number(age) <= maxAgeSeconds ? time : null;
  try {
    const plain = /gzip/i.test(encoding) ? gunzipSync(bytes, { maxOutputLength: maxDocumentBytes }) : bytes;
    return { text: plain.toString('utf8'), serverMilliseconds };
  } catch {
    throw new FleetError(`${shown} is damaged, or longer than 4 MiB when unpacked: upload it again.`);
  }
}

/** Returns the bytes of a file from `offset` on. The caller checks their hash. */
export async function openDownload(
  base: string,
  name: string,
  offset: number,
): Promise<AsyncIterable<Uint8Array>> {
  const answer = await get(base, name, offset === 0 ? {} : { range: `bytes=${offset}-` });
  if (offset > 0 && answer.status === 206) return answer.response;
  requireSuccess(answer);
  // Some servers and proxies ignore the range, and send the whole file.
  return skip(answer.response, offset);
}

async function* skip(pieces: AsyncIterable<Uint8Array>, bytes: number): AsyncIterable<Uint8Array> {
  let left = bytes;
  for await (const piece of pieces) {
    if (piece.length > left) yield piece.subarray(left);
    left = Math.max(0, left - piece.length);
  }
}

/** Keeps the query, because it can be a signature that gives access to the whole directory. */
export function addressOf(base: string, name: string): URL {
  const { origin, pathname, search } = new URL(base);
  return new URL(`${origin}${pathname.replace(/\/+$/, '')}/${name}${search}`);
}

function get(base: string, name: string, headers: RequestOptions['headers']): Promise<Answer> {
  const url = new URL(base);
  const [username, password] = [querystring.unescape(url.username), querystring.unescape(url.password)];
  const credentials = username === '' && password === '' ? null : { username, password };
  return request({ url, credentials }, addressOf(base, name), { headers }).catch(failTemporarily);
}

function requireSuccess(answer: Answer): void {
  if (answer.status === 200) return;
  const cause = refuse(answer, 'check update.source in the recipe, and the permissions on the server');
  if ([400, 403, ...missingCodes].includes(answer.status)) throw new FleetError(cause.message, { cause });
  failTemporarily(cause);
}

function failTemporarily(cause: DownloadError): never {
  throw new TemporaryError(cause.message, { cause });
}
