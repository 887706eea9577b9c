/**
 * Checks text by the `format` of a schema. Unknown formats accept any text.
 * (k8s.io/apiextensions-apiserver/pkg/apiserver/validation/formats.go) Pure.
 */
import { dnsLabel, dnsSubdomain } from '../../../api/objects/name-rules.ts';
import { parseDuration, parseTimestamp } from '../../cel/times.ts';
import type { Schema } from './schema.ts';

/** The longest text that can match a format other than `byte`, in characters. */
const maxTextLength = 2048;

const hex = '[0-9a-f]';
const uuid = (version: string): RegExp => new RegExp(`^${hex}{8}-?${hex}{4}-?${version}-?${hex}{12}$`, 'i');
const plain = `${hex}{4}`;

function isIpv4(text: string): boolean {
  return (
    /^\d{1,3}(\.\d{1,3}){3}$/.test(text) &&
    text.split('.').every((byte) => /^(0|[1-9]\d*)$/.test(byte) && Number(byte) < 256)
  );
}

function isIpv6(text: string): boolean {
  const halves = text.split('::');
  if (halves.length > 2 || !text.includes(':')) return false;
  const words = halves.flatMap((half) => (half === '' ? [] : half.split(':')));
  const last = words.at(-1) ?? '';
  const isMixed = last.includes('.');
  const groups = isMixed ? words.slice(0, -1) : words;
  const count = groups.length + (isMixed ? 2 : 0);
  const isWhole = halves.length === 1 ? count === 8 : count < 8;
  return isWhole && (!isMixed || isIpv4(last)) && groups.every((group) => /^[0-9a-f]{1,4}$/i.test(group));
}

function isCidr(text: string): boolean {
  const match = /^(.+)\/(\d{1,3})$/.exec(text);
  if (match === null) return false;
  const [, address = '', length = ''] = match;
  return isIpv4(address) ? Number(length) <= 32 : isIpv6(address) && Number(length) <= 128;
}

/** Keys are the names of the formats without hyphens. */
const formats: Readonly<Record<string, (text: string) => boolean>> = {
  bsonobjectid: (text) => /^[0-9a-f]{24}$/i.test(text),
  uri: (text) => /^([a-z][a-z0-9+.-]*:[^\s]+|\/[^\s]*)$/i.test(text),
  email: (text) => /^[^\s@<>]+@[^\s@<>]+$/.test(text),
  hostname: (text) =>
    /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*\.?$/i.test(text),
  ipv4: isIpv4,
  ipv6: isIpv6,
  cidr: isCidr,
  mac: (text) =>
    /^[0-9a-f]{2}([-:][0-9a-f]{2}){5}([-:][0-9a-f]{2}){0,14}$|^[0-9a-f]{4}(\.[0-9a-f]{4}){2,3}$/i.test(text),
  uuid: (text) => uuid(`${plain}-?${plain}`).test(text),
  uuid3: (text) => uuid(`3${hex}{3}-?${plain}`).test(text),
  uuid4: (text) => uuid(`4${hex}{3}-?[89ab]${hex}{3}`).test(text),
  uuid5: (text) => uuid(`5${hex}{3}-?[89ab]${hex}{3}`).test(text),
  hexcolor: (text) => /^#?([0-9a-f]{3}|[0-9a-f]{6})$/i.test(text),
  byte: (text) => text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text),
  date: (text) => parseTimestamp(`${text}T00:00:00Z`) !== null,
  datetime: (text) => parseTimestamp(text) !== null,
  duration: (text) => parseDuration(text.replaceAll(' ', '')) !== null,
};

const nameFormats = new Map([
  ['k8sshortname', dnsLabel],
  ['k8slongname', dnsSubdomain],
]);
const numberFormats = new Map([
  ['integer', ['int32', 'int64']],
  ['number', ['float', 'double']],
]);

/** Whether Trivet knows the format for this type. `password` only asks clients to hide the text. */
export function isKnownFormat(format: string, type = 'string'): boolean {
  if (type !== 'string') return numberFormats.get(type)?.includes(format) === true;
  const name = format.replaceAll('-', '');
  return Object.hasOwn(formats, name) || nameFormats.has(name) || name === 'password';
}

/** Whether the number is in the range of its format. */
export function fitsFormat(value: number | bigint, { type, format }: Schema): boolean {
  if (type === 'number') return format !== 'float' || Number.isFinite(Math.fround(Number(value)));
  if (type !== 'integer' || (format !== 'int32' && format !== 'int64')) return true;
  const bound = format === 'int32' ? 2 ** 31 : 2 ** 63;
  return value >= -bound && value < bound;
}

export function hasFormat(format: string, text: string): boolean {
  const name = format.replaceAll('-', '');
  const rule = nameFormats.get(name);
  if (rule !== undefined) return rule(text).length === 0;
  if (!Object.hasOwn(formats, name)) return true;
  if (text.length > maxTextLength && name !== 'byte') return false;
  return (formats[name] as (text: string) => boolean)(text);
}
