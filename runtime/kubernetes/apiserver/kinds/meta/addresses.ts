/** Validates IP addresses and ranges. (k8s.io/apimachinery/pkg/util/validation/ip.go) Pure. */
import { canonicalForm, readAddress, readRange } from '../../../../base/ip-address.ts';
import type { NameRule } from '../../../api/objects/name-rules.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { checkName, when } from './field-checks.ts';

/** Also refuses forms that programs read in different ways. */
export function checkAddress(text: string | undefined, field: string): readonly FieldError[] {
  return checkName(addressRule, text, field);
}

export function checkRangeOfAddresses(text: string | undefined, field: string): readonly FieldError[] {
  return checkName(rangeRule, text, field);
}

/** Whether the error is about an address that is readable, but that programs read in different ways. */
export function isAmbiguousAddress({ message }: FieldError): boolean {
  return Object.values(ambiguous).some((why) => message.endsWith(why));
}

const ambiguous = { zeros: 'must not have leading 0s', mapped: 'must not be an IPv4-mapped IPv6 address' };

function addressRule(text: string): readonly string[] {
  const address = readAddress(text);
  if (address === null) return ['must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'];
  if (hasLeadingZero(text)) return [ambiguous.zeros];
  return address.family === 4 && text.includes(':') ? [ambiguous.mapped] : [];
}

function rangeRule(text: string): readonly string[] {
  const range = readRange(text);
  if (range === null) return ['must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'];
  if (hasLeadingZero(text)) return ['must not have leading 0s in IP or prefix length'];
  if (range.family === 4 && text.includes(':')) return ['must not have an IPv4-mapped IPv6 address'];
  const size = 1n << BigInt((range.family === 4 ? 32 : 128) - range.length);
  return range.bits % size === 0n ? [] : ['must not have bits set beyond the prefix length'];
}

/** Only decimal parts count: those of an IPv4 address, and the length of the prefix. */
function hasLeadingZero(text: string): boolean {
  return /[./]0\d|(^|:)0\d+\./.test(text);
}

/** For newer fields, which allow only one way to write each value. */
export const canonicalAddress = onlyCanonical(addressRule);
export const canonicalRange = onlyCanonical(rangeRule);
/** Like a range, but the bits after the prefix may be set. */
export const interfaceAddress = onlyCanonical((text) =>
  readRange(text) === null
    ? ['must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)']
    : [],
);

function onlyCanonical(rule: NameRule): NameRule {
  return (text) => {
    const [faults, form] = [rule(text), canonicalForm(text)];
    return faults.length > 0 || form === text ? faults : [`must be in canonical form ("${form}")`];
  };
}

/** Warns of a range in a form that is not standard, or that only older objects may have. */
export function warnOfRange(text: string, field: string): readonly string[] {
  return canonicalRange(text).map(
    (why) => `${field}: non-standard CIDR value ${JSON.stringify(text)}: ${why}`,
  );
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
  const form = canonicalForm(text);
  if (form === text) return [];
  return address.family === 4
    ? [`${field}: non-standard IP address "${text}" is invalid: use "${form}"`]
    : [`${field}: IPv6 address "${text}" should be in RFC 5952 canonical format ("${form}")`];
}
