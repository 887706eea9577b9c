/** Sends a request and follows its redirects. */
import type { IncomingMessage } from 'node:http';
import { HttpError } from './http-error.ts';
import { type SendOptions, send } from './send.ts';
import { loginHeader } from './url-parts.ts';

export interface FollowOptions extends SendOptions {
  /** Allows redirects from `https:` to `http:`. Only for content that a signature protects. */
  readonly mayLeaveTls?: boolean;
  /** The header `authorization` for each origin that has a credential of its own. */
  readonly authorizations?: ReadonlyMap<string, string> | undefined;
  /** Lets a message name the server that has failed. */
  readonly onRedirect?: (next: URL) => void;
}

export interface Answer {
  /** The address after all redirects. */
  readonly url: URL;
  readonly response: IncomingMessage;
}

const maxRedirects = 10;

/** Keeps method and body. Only the first origin gets `authorization`, because files often come from a CDN. */
export async function follow(first: URL, options: FollowOptions = {}): Promise<Answer> {
  const headers = { ...loginHeader('authorization', first), ...options.headers };
  const { authorization: _, ...harmless } = headers;
  let url = first;
  for (let count = 0; count <= maxRedirects; count += 1) {
    const authorization = options.authorizations?.get(url.origin);
    const response = await send(url, {
      ...options,
      headers: {
        ...(url.origin === first.origin ? headers : harmless),
        ...(authorization && { authorization }),
      },
    });
    const {
      statusCode = 0,
      headers: { location },
    } = response;
    if (statusCode < 300 || statusCode > 399 || location === undefined) return { url, response };
    response.destroy();
    const next = URL.parse(location, url.href);
    if (next === null || !/^https?:$/.test(next.protocol)) break;
    if (!options.mayLeaveTls && !isAsSafe(next, first))
      throw new HttpError('BAD_REDIRECT', 'it redirects to an address without TLS');
    url = next;
    options.onRedirect?.(url);
  }
  throw new HttpError('BAD_REDIRECT', 'its redirects lead to no file');
}

/** A server with TLS may refer only to servers with TLS. */
export function isAsSafe(next: URL, first: URL): boolean {
  return next.protocol === 'https:' || next.protocol === first.protocol;
}
