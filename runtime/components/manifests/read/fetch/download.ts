/** Reads one answer of a source into memory. */
import { type RequestOptions, readBody, refuse, request, type Server } from '../../../downloads/client.ts';
import { DownloadError, showUrl } from '../../../downloads/download-error.ts';
import { limits, refuseExcess } from './limits.ts';
import { SourceError } from './source-error.ts';

export interface Download {
  /** The address after all redirects. */
  readonly url: URL;
  readonly bytes: Buffer;
}

/** Rejects with `SourceError`. */
export async function download(server: Server, url: URL, posted?: RequestOptions): Promise<Download> {
  // Some Git hosts speak Git's protocol only to clients whose name begins with "git/".
  const headers = { 'user-agent': 'git/trivet', 'cache-control': 'no-cache', ...posted?.headers };
  try {
    const answer = await request(server, url, { ...posted, headers });
    if (answer.status !== 200) throw refuse(answer, loginAdvice(server));
    const bytes = await readBody(answer, limits.downloadBytes.max);
    if (bytes === null) throw refuseExcess('downloadBytes');
    return { url: answer.url, bytes };
  } catch (cause) {
    throw cause instanceof DownloadError ? new SourceError(cause.message, { cause }) : cause;
  }
}

function loginAdvice({ credentials }: Server): string {
  return credentials === null
    ? 'if the source is private, put a username and password into a Secret, and name it in "login"'
    : 'check the username and password in the source’s Secret';
}

/** @throws SourceError if the answer is a web page */
export function refuseWebPage(bytes: Buffer, url: URL): void {
  if (!/^\s*<(!doctype|html|head|body|meta|script|\?xml|!--)/i.test(bytes.toString('utf8', 0, 500))) return;
  throw new SourceError(
    `${showUrl(url)} answers with a web page: check the URL, and whether a proxy or a login page answers instead of the server.`,
  );
}
