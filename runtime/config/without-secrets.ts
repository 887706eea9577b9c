/**
 * Removes the enrolment secret, the token and the site key from a configuration's text. All other bytes keep
 * their position, so that the file can be overwritten in place and nothing of the secret stays on the disk.
 * Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import { isMap, isScalar, type Pair, parseDocument, type YAMLMap } from 'yaml';
import { isPlainMap } from './checked-yaml.ts';
import { decodeText, type TextEncoding } from './decode-text.ts';

export type Withdrawal =
  | { readonly kind: 'nothing' }
  /** The new bytes, with the same size as before. */
  | { readonly kind: 'taken'; readonly bytes: Buffer }
  /** The notation is too unusual, so a person has to remove the secret. */
  | { readonly kind: 'unable' };

const section = 'cluster';
const secretKeys = ['secret', 'token', 'siteKey'];
/**
 * This comment replaces the secret where YAML allows a comment. The comment is shorter than any field with a
 * valid secret, so that the file keeps its size.
 */
export const withdrawalMark = '# taken out by trivet';

/** Finds a secret in a text that cannot be parsed. */
const secretField = /(?:^|[\s{,"'])(?:secret|token|siteKey)["']?[ \t]*:/m;

interface Range {
  readonly start: number;
  readonly end: number;
}

/** @param file a text, or the bytes of a file, which keep their encoding */
export function withoutSecrets(file: string | Uint8Array): Withdrawal {
  if (typeof file === 'string') return withoutSecretsIn(file, 'utf-8', Buffer.alloc(0));
  const decoded = decodeText(file);
  // A comment may have another encoding. Latin-1 has a character for every byte, so the other bytes stay.
  const asBytes = () =>
    Buffer.from(file)
      .toString('latin1')
      .replace(/^\xef\xbb\xbf/, '');
  const { text, encoding } =
    decoded.kind === 'text' ? decoded : { text: asBytes(), encoding: 'latin1' as const };
  const mark = file.subarray(0, file.length - encode(text, encoding).length);
  return withoutSecretsIn(text, encoding, mark);
}

type Encoding = TextEncoding | 'latin1';

function encode(text: string, encoding: Encoding): Buffer {
  const bytes = Buffer.from(text, encoding === 'utf-16be' ? 'utf-16le' : encoding);
  return encoding === 'utf-16be' ? bytes.swap16() : bytes;
}

function withoutSecretsIn(text: string, encoding: Encoding, mark: Uint8Array): Withdrawal {
  const before = parse(text);
  if (before === null) return { kind: isInvalid(text) && secretField.test(text) ? 'unable' : 'nothing' };
  const secrets = secretsOf(before.value);
  if (secrets.length === 0) return { kind: 'nothing' };
  const ranges = before.root === null ? [] : rangesOf(before.root, text);
  const left = ranges.reduce((now, { start, end }) => blank(now, start, end, encoding), text);
  // Verify the result, because the secret may also be elsewhere, for example through an alias.
  const isClean = secrets.every((secret) => !left.includes(secret));
  if (!isClean || !isDeepStrictEqual(parse(left)?.value ?? {}, expected(before.value)))
    return { kind: 'unable' };
  const bytes = Buffer.concat([mark, encode(left, encoding)]);
  const isSameSize = bytes.length === mark.length + encode(text, encoding).length;
  return isSameSize ? { kind: 'taken', bytes } : { kind: 'unable' };
}

type Value = Readonly<Record<string, unknown>>;

function isInvalid(text: string): boolean {
  return parseDocument(text, { prettyErrors: false, logLevel: 'silent' }).errors.length > 0;
}

function parse(text: string): { readonly root: YAMLMap | null; readonly value: Value } | null {
  try {
    const document = parseDocument(text, { prettyErrors: false, logLevel: 'error' });
    const value: unknown = document.errors.length > 0 ? null : document.toJS();
    return isPlainMap(value) ? { root: isMap(document.contents) ? document.contents : null, value } : null;
  } catch {
    return null;
  }
}

function secretsOf(value: Value): string[] {
  const cluster = value[section];
  if (!isPlainMap(cluster)) return [];
  return secretKeys.map((key) => String(cluster[key] ?? '')).filter((secret) => secret !== '');
}

/**
 * Returns the configuration without the secrets. If the `cluster` section has no other fields, the section is
 * removed as well, because an empty section is not a map.
 */
function expected(value: Value): Value {
  const cluster = without(value[section] as Value, secretKeys);
  return Object.keys(cluster).length > 0 ? { ...value, [section]: cluster } : without(value, [section]);
}

function without(value: Value, keys: readonly string[]): Value {
  return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));
}

function rangesOf(root: YAMLMap, text: string): Range[] {
  const [cluster] = pairsOf(root, [section]);
  if (cluster === undefined || !isMap(cluster.value)) return [];
  const secrets = pairsOf(cluster.value, secretKeys);
  if (secrets.length === cluster.value.items.length) return [rangeOf(cluster, root, text)];
  return secrets.map((pair) => rangeOf(pair, cluster.value as YAMLMap, text));
}

function pairsOf(map: YAMLMap, keys: readonly string[]): Pair[] {
  return map.items.filter(({ key }) => isScalar(key) && keys.includes(String(key.value))) as Pair[];
}

/**
 * Returns the range from the key to the end of its value. In a flow map (`{ … }`), the range includes one
 * adjacent comma.
 */
function rangeOf(pair: Pair, map: YAMLMap, text: string): Range {
  const [start] = (pair.key as YAMLMap).range ?? [0];
  const [, end] = (pair.value as YAMLMap).range ?? [0, 0];
  if (!map.flow) return { start, end };
  const [after = ''] = /^\s*,/.exec(text.slice(end)) ?? [];
  const [before = ''] = after === '' ? (/,\s*$/.exec(text.slice(0, start)) ?? []) : [];
  return { start: start - before.length, end: end + after.length };
}

/**
 * Replaces all characters of the range by spaces, except line breaks. If YAML allows a comment there, writes
 * `withdrawalMark` over the first spaces.
 */
function blank(text: string, start: number, end: number, encoding: Encoding): string {
  const taken = text.slice(start, end);
  const widthOfSpace = encode(' ', encoding).length;
  const spaces = [...taken].map((each) =>
    each === '\n' || each === '\r' ? each : ' '.repeat(encode(each, encoding).length / widthOfSpace),
  );
  // A comment would also hide the rest of its line, such as a closing brace.
  const rest = /^[^\n]*/.exec(text.slice(end))?.[0] ?? '';
  const canEnd = /^\s*(#.*)?\r?$/.test(rest);
  const lines = spaces.join('').split('\n');
  // If a whole section is removed, its first line is too short for the comment, so use its second line.
  const at = /^\w+:[ \t]*\r?\n/.test(taken) ? 1 : 0;
  const line = lines[at] ?? '';
  const hasRoom = line.replace('\r', '').length >= withdrawalMark.length;
  const says = hasRoom && (at < lines.length - 1 || canEnd);
  const marked = says ? lines.with(at, withdrawalMark + line.slice(withdrawalMark.length)) : lines;
  return text.slice(0, start) + marked.join('\n') + text.slice(end);
}
