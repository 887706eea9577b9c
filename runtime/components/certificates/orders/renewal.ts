/** Chooses among the certificates for one set of names, and the time of the renewal. Pure. */
import { hash } from 'node:crypto';
import type { RenewalWindow } from '../acme/directory.ts';
import { renewalTime } from '../plan-certificate.ts';
import type { Validity } from '../tls-secret.ts';
import type { Issued } from './record.ts';

const hour = 3_600_000;

/**
 * The ordered certificate wins, unless a Secret has a renewal that the record lacks. A slightly later date
 * proves no renewal, because servers round and backdate.
 * @param found the certificates from Secrets; the first one wins a tie
 */
export function chooseIssued(
  ordered: Issued | undefined,
  ...found: readonly (Issued | undefined)[]
): Issued | undefined {
  const [newest] = found.filter((one) => one !== undefined).sort((a, b) => b.notBefore - a.notBefore);
  if (ordered === undefined || newest === undefined) return ordered ?? newest;
  const margin = Math.min(25 * hour, (ordered.notAfter - ordered.notBefore) / 2);
  return newest.notBefore > ordered.notBefore + margin ? newest : ordered;
}

/** Returns the time until the server is asked again, or 0 if the renewal is due. */
export function untilNextCheck(validity: Validity, window: RenewalWindow | null, now: number): number {
  const interval = Math.min(Math.max(window?.askAgainMilliseconds ?? 6 * hour, 60_000), 24 * hour);
  return Math.max(0, Math.min(dueTime(validity, window) - now, interval));
}

function dueTime(validity: Validity, window: RenewalWindow | null): number {
  const { notBefore, notAfter } = validity;
  // A window around the whole lifetime says nothing, and would make each new certificate due at once.
  if (window === null || (window.start < notBefore && window.end > notAfter)) return renewalTime(validity);
  // Sites spread over the window, but all leaders of one site choose the same moment.
  const share = hash('sha256', window.id, 'buffer').readUInt32BE() / 2 ** 32;
  return Math.min(window.start + share * (window.end - window.start), notAfter - (notAfter - notBefore) / 4);
}
