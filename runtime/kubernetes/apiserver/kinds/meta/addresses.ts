/** Validates IP addresses and ranges. (k8s.io/apimachinery/pkg/util/validation/ip.go) Pure. */
import { readAddress, readRange } from '../../../../base/ip-address.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { when } from './field-checks.ts';

export function checkAddress(text: string | undefined, field: string): readonly FieldError[] {
  const why = 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)';
  return when(readAddress(text ?? '') === null, invalidValue(field, text ?? '', why));
}

export function checkRangeOfAddresses(text: string | undefined, field: string): readonly FieldError[] {
  const why = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)';
  return when(readRange(text ?? '') === null, invalidValue(field, text ?? '', why));
}

/**
 * Refuses unspecified, loopback and link-local addresses, because such an address means a different machine
 * depending on where it is used.
 */
export function checkOrdinaryAddress(text: string, field: string): readonly FieldError[] {
  const address = readAddress(text);
  if (address === null) return [invalidValue(field, text, 'must be a valid IP address')];
  const { family, bits } = address;
  const isIn = (four: bigint, fourBits: bigint, six: bigint, sixBits: bigint): boolean =>
    family === 4 ? bits >> (32n - fourBits) === four : bits >> (128n - sixBits) === six;
  return [
    ...when(bits === 0n, invalidValue(field, text, `may not be unspecified (${text})`)),
    ...when(
      isIn(127n, 8n, 1n, 128n),
      invalidValue(field, text, 'may not be in the loopback range (127.0.0.0/8, ::1/128)'),
    ),
    ...when(
      isIn(0xa9fen, 16n, 0x3fan, 10n),
      invalidValue(field, text, 'may not be in the link-local range (169.254.0.0/16, fe80::/10)'),
    ),
    ...when(
      isIn(0xe00000n, 24n, 0xff02n, 16n),
      invalidValue(field, text, 'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)'),
    ),
  ];
}

/** Whether both families occur. */
export function isDualStack(families: readonly (4 | 6 | undefined)[]): boolean {
  return families.includes(4) && families.includes(6);
}

/** Warns of addresses that are accepted today, but are not written in the standard form. */
export function warnOfAddress(text: string, field: string): readonly string[] {
  const address = readAddress(text);
  if (address === null || text === '') return [];
  if (!text.includes(':')) {
    const hasZero = text.split('.').some((part) => part.length > 1 && part.startsWith('0'));
    const why = `ParseAddr(${JSON.stringify(text)}): IPv4 field has octet with leading zero`;
    const sentence = 'IP address was accepted, but will be invalid in a future Kubernetes release';
    return hasZero ? [`${field}: ${sentence}: ${why}`] : [];
  }
  const canonical = address.family === 6 ? formatIpv6(address.bits) : text;
  if (canonical === text) return [];
  return [
    `${field}: IPv6 address ${JSON.stringify(text)} is not in RFC 5952 canonical format (${JSON.stringify(canonical)}), which may cause controller apply-loops`,
  ];
}

/**
 * Writes an IPv6 address according to RFC 5952: in lower case, without leading zeros, and with the longest
 * run of zeros left out. If two runs are equally long, the first one is left out.
 */
function formatIpv6(bits: bigint): string {
  const groups = Array.from({ length: 8 }, (_, index) => (bits >> BigInt(112 - 16 * index)) & 0xffffn);
  const words = groups.map((group) => group.toString(16));
  const runs = words.map((_, start) => {
    const end = words.findIndex((word, index) => index >= start && word !== '0');
    return (end < 0 ? words.length : end) - start;
  });
  const longest = Math.max(...runs);
  if (longest < 2) return words.join(':');
  const start = runs.indexOf(longest);
  return `${words.slice(0, start).join(':')}::${words.slice(start + longest).join(':')}`;
}
