/**
 * Caches the users of accepted tokens for a few seconds, so that frequent requests need no lookup. The cache
 * key is a salted hash, so that no token stays in memory after its request.
 * (k8s.io/apiserver/pkg/authentication/token/cache)
 */
import { hash } from 'node:crypto';
import type { TokenAuthenticator, TokenVerdict } from './token-authenticator.ts';

const lifetimeMilliseconds = 10_000;
/** Limit on cached tokens. Above it, the oldest one is dropped. */
const capacity = 4_096;

interface CachedVerdict {
  readonly verdict: TokenVerdict;
  readonly untilMilliseconds: number;
}

/** @param secret a random key of this process, for the hashes */
export function cachedTokens(authenticator: TokenAuthenticator, secret: Buffer): TokenAuthenticator {
  const cache = new Map<string, CachedVerdict>();
  const running = new Map<string, Promise<TokenVerdict>>();
  const salt = secret.toString('base64');
  return async (token, audiences, nowMilliseconds) => {
    // An HMAC would take a sixth of a request's time, and these hashes never leave the process.
    const key = hash('sha256', salt + JSON.stringify(audiences) + token, 'base64');
    const cached = cache.get(key);
    if (cached !== undefined && nowMilliseconds < cached.untilMilliseconds) return cached.verdict;
    const already = running.get(key);
    if (already !== undefined) return await already;
    const asked = authenticator(token, audiences, nowMilliseconds).finally(() => running.delete(key));
    running.set(key, asked);
    const verdict = await asked;
    cache.delete(key);
    if (verdict.kind === 'user')
      keep(cache, key, { verdict, untilMilliseconds: nowMilliseconds + lifetimeMilliseconds });
    return verdict;
  };
}

function keep(cache: Map<string, CachedVerdict>, key: string, verdict: CachedVerdict): void {
  cache.set(key, verdict);
  const [oldest] = cache.keys();
  if (cache.size > capacity && oldest !== undefined) cache.delete(oldest);
}
