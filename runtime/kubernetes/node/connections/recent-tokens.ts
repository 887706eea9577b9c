/**
 * Lets Prometheus read a node while the cluster has no quorum, which is when its history matters most.
 * Checking a service account's token needs the datastore, so tokens that were valid shortly before stay
 * accepted.
 */
import { hash } from 'node:crypto';
import { monotonicNow } from '../../../base/host/time.ts';
import type { Identity } from '../../apiserver/authentication/authenticate.ts';
import type { Access } from '../../apiserver/http/api-server.ts';

/** A node that is cut off cannot learn that a token was revoked, so it trusts one only for this long. */
const trustMilliseconds = 3_600_000;
/** Above this limit, the token with the oldest check is forgotten. */
const maxTokens = 64;

/** @param now monotonic milliseconds */
export function withRecentTokens(
  authenticate: Access['authenticate'],
  hasQuorum: () => boolean,
  now = () => monotonicNow(),
): Access['authenticate'] {
  const recent = new Map<string, { readonly identity: Identity; readonly atMilliseconds: number }>();
  return async (request) => {
    const { authorization = '' } = request.headers;
    // With a second credential, the identity might not be that of the token.
    if (
      !/^Bearer \S/.test(authorization) ||
      request.headers['sec-websocket-protocol'] ||
      request.certificates().length > 0
    )
      return await authenticate(request);
    const key = hash('sha256', authorization);
    const known = recent.get(key);
    if (known && !hasQuorum() && now() - known.atMilliseconds < trustMilliseconds) return known.identity;
    const identity = await authenticate(request);
    if (!hasQuorum()) return identity;
    recent.delete(key);
    if (identity.kind === 'user' && identity.audiences.length > 0)
      recent.set(key, { identity, atMilliseconds: now() });
    if (recent.size > maxTokens) recent.delete(recent.keys().next().value as string);
    return identity;
  };
}
