/** A simulated site has no DNS. Its machines know each other's addresses. */
import type { LookupAddress } from 'node:dns';
import { isIP } from 'node:net';
import { notSimulated, systemError } from '../world/system-error.ts';
import { setImmediate } from './time.ts';

export function lookUpAll(
  address: string,
  done: (error: Error | null, found: LookupAddress[]) => void,
): void {
  const family = isIP(address);
  setImmediate(() => done(family === 0 ? systemError('ENOTFOUND', address) : null, [{ address, family }]));
}

export const createSocket = notSimulated('createSocket');
export const lookup = notSimulated('lookup');
export const Resolver = notSimulated('Resolver');
