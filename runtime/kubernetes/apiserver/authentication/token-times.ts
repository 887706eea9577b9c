/**
 * Checks the times of a token: `exp`, `nbf` and `iat`, in seconds since 1970 (RFC 7519 section 4.1). Pure.
 */
import type { Claims } from './jwt.ts';

/** The tolerated difference between clocks. */
export const leewaySeconds = 60;

export type TimeVerdict = 'good' | 'expired' | 'notYet' | 'fromTheFuture' | 'malformed';

/** A missing claim is not checked. */
export function validateTimes(claims: Claims, nowMilliseconds: number): TimeVerdict {
  const { exp, nbf, iat } = claims;
  const now = nowMilliseconds / 1_000;
  if (![exp, nbf, iat].every((time) => time === undefined || Number.isFinite(time))) return 'malformed';
  if (nbf !== undefined && now + leewaySeconds < (nbf as number)) return 'notYet';
  if (exp !== undefined && now - leewaySeconds > (exp as number)) return 'expired';
  if (iat !== undefined && now + leewaySeconds < (iat as number)) return 'fromTheFuture';
  return 'good';
}
