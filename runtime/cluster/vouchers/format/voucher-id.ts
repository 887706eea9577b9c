/**
 * The short name of a voucher for people: 12 hexadecimal digits derived from its key. This is a separate
 * file, so that commands need not load the other voucher code.
 */

export const voucherIdPattern = /^[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}$/;

/** @param fingerprint at least 12 hexadecimal digits. */
export function voucherIdOf(fingerprint: string): string {
  return `${fingerprint.slice(0, 4)}-${fingerprint.slice(4, 8)}-${fingerprint.slice(8, 12)}`;
}
