/**
 * Bootstrap tokens (`ID.SECRET`). A machine uses such a token to request its first certificate as a node.
 * Each token is stored in kube-system, in a Secret of a special type.
 * (plugin/pkg/auth/authenticator/token/bootstrap)
 */
import { timingSafeEqual } from 'node:crypto';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isSet, stringAt } from '../../api/objects/read-path.ts';
import { type TokenAuthenticator, unknownToken } from './token-authenticator.ts';

const tokenPattern = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;
const secretType = 'bootstrap.kubernetes.io/token';
const commonGroup = 'system:bootstrappers';
const groupPattern = /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/;

export interface BootstrapTokenOptions {
  readonly secret: (namespace: string, name: string) => Promise<ApiObject | null>;
  readonly ownAudiences: readonly string[];
}

/** Every invalid token is reported as unknown, so that an attacker learns nothing from the result. */
export function bootstrapTokens({ secret, ownAudiences }: BootstrapTokenOptions): TokenAuthenticator {
  return async (token, audiences, nowMilliseconds) => {
    const [, id, password] = tokenPattern.exec(token) ?? [];
    const goodFor = ownAudiences.filter((one) => audiences.includes(one));
    if (id === undefined || password === undefined || goodFor.length === 0) return unknownToken;
    const found = await secret('kube-system', `bootstrap-token-${id}`);
    const extraGroups = found === null ? null : readGroups(found, id, password, nowMilliseconds);
    if (extraGroups === null) return unknownToken;
    const groups = [...new Set([commonGroup, ...extraGroups])].sort();
    const user = { name: `system:bootstrap:${id}`, uid: '', groups, extra: {} };
    return { kind: 'user', user, audiences: goodFor };
  };
}

/** The groups that the Secret adds to the token's user, or null if the token is invalid. */
function readGroups(
  secret: ApiObject,
  id: string,
  password: string,
  nowMilliseconds: number,
): readonly string[] | null {
  const data = (key: string): string => Buffer.from(stringAt(secret, 'data', key), 'base64').toString();
  const isGood =
    !isSet(secret, 'metadata', 'deletionTimestamp') &&
    stringAt(secret, 'type') === secretType &&
    isSame(data('token-secret'), password) &&
    data('token-id') === id &&
    expiresIn(data('expiration'), nowMilliseconds) !== 0 &&
    data('usage-bootstrap-authentication') === 'true';
  if (!isGood) return null;
  const written = data('auth-extra-groups');
  const groups = written === '' ? [] : written.split(',');
  return groups.every((group) => groupPattern.test(group)) ? groups : null;
}

/**
 * Compares in constant time, so that the time does not reveal how much of a password is right. The time can
 * reveal only the length, which is not secret.
 */
function isSame(stored: string, given: string): boolean {
  const [left, right] = [Buffer.from(stored), Buffer.from(given)];
  return left.length === right.length && timingSafeEqual(left, right);
}

const rfc3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

/**
 * Milliseconds until a token expires, at least 0; null if it never does. An invalid date counts as expired.
 */
export function expiresIn(expiration: string, nowMilliseconds: number): number | null {
  if (expiration === '') return null;
  const time = rfc3339.test(expiration) ? Date.parse(expiration) : Number.NaN;
  return Number.isNaN(time) ? 0 : Math.max(0, time - nowMilliseconds);
}
