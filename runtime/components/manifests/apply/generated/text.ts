/**
 * Texts that contain generated values. In this folder, a value is a string with one character for each byte,
 * as `atob` returns it, because an adopted value need not be UTF-8. Pure.
 */
import { createHash, createPublicKey } from 'node:crypto';

const bytesOf = (value: string): Buffer => Buffer.from(value, 'latin1');

interface Filter {
  readonly apply: (value: string) => string;
  readonly revert?: (text: string) => string;
}

export const filters = new Map<string, Filter>([
  ['', { apply: (value) => value, revert: (text) => text }],
  ['base64', { apply: (value) => btoa(value), revert: decode }],
  ['sha256', { apply: (value) => createHash('sha256').update(bytesOf(value)).digest('hex') }],
  ['url', { apply: (value) => encodeURIComponent(toUnicode(value)), revert: (text) => unescape(text) }],
  ['public', { apply: (key) => String(createPublicKey(key).export({ type: 'spki', format: 'pem' })) }],
]);

export interface Reference {
  /** NAMESPACE/SECRET/KEY */
  readonly id: string;
  readonly filter: string;
}

/** `literals` has one entry more than `references`, which stand between them. */
export interface Text {
  readonly literals: readonly string[];
  readonly references: readonly Reference[];
}

export function decode(base64: string): string {
  return Buffer.from(base64, 'base64').toString('latin1');
}

export const fromUnicode = (text: string): string => Buffer.from(text).toString('latin1');
export const toUnicode = (value: string): string => bytesOf(value).toString();

/** Completes KEY or SECRET/KEY. @param owner NAMESPACE/NAME of the object that has the reference */
export function completeId(written: string, owner: string): string {
  const steps = written.split('/');
  return [...owner.split('/').slice(0, Math.max(0, 3 - steps.length)), ...steps].join('/');
}

export function parseText(written: string, owner: string): Text {
  const [literals, references] = [[''], [] as Reference[]];
  for (const [index, piece] of written.split(/(\$\$|\$\{[^${}]*\})/).entries()) {
    if (index % 2 === 0 || piece === '$$') {
      literals.push(literals.pop() + (piece === '$$' ? '$' : fromUnicode(piece)));
      continue;
    }
    const [name = '', ...rest] = piece.slice(2, -1).split('|');
    references.push({ id: completeId(name.trim(), owner), filter: rest.join('|').trim() });
    literals.push('');
  }
  return { literals, references };
}

export function formatReference(id: string, filter = ''): string {
  return `\${${id}${filter && `|${filter}`}}`;
}

/**
 * Finds the value of a reference in an existing text; null if that is not certain. The text may be from
 * another version, so only the line with the reference has to fit if the whole text does not.
 */
export function recoverValue({ literals, references }: Text, index: number, existing: string): string | null {
  const start = Math.max(
    0,
    literals.findLastIndex((one, at) => at <= index && one.includes('\n')),
  );
  const end = literals.findIndex((one, at) => at > index && one.includes('\n'));
  const line = literals
    .slice(start, end < 0 ? undefined : end + 1)
    .map((one, at) => one.split('\n').at(at === 0 ? -1 : 0)!);
  const inLines = existing.split('\n').flatMap((one) => matchBetween(line, one)?.[index - start] ?? []);
  const whole = matchBetween(literals, existing)?.[index];
  const isWhole = whole !== undefined && (literals.join('') === '' || !whole.includes('\n'));
  const found = isWhole ? whole : new Set(inLines).size === 1 ? inLines[0] : undefined;
  return (found && filters.get(references[index]!.filter)?.revert?.(found)) || null;
}

/** Returns what stands between the literals. */
function matchBetween([first = '', ...rest]: readonly string[], text: string): readonly string[] | null {
  if (!text.startsWith(first) || !text.endsWith(rest.at(-1)!)) return null;
  const found: string[] = [];
  let at = first.length;
  for (const [index, literal] of rest.entries()) {
    const next = index === rest.length - 1 ? text.length - literal.length : text.indexOf(literal, at);
    if (next <= at) return null;
    found.push(text.slice(at, next));
    at = next + literal.length;
  }
  return found;
}

/** Whether an existing text has the word before a reference, which is usually the name of its setting. */
export function mentionsValue({ literals }: Text, index: number, existing: string): boolean {
  const wordsOf = (text: string): readonly string[] => text.toLowerCase().match(/\w+/g) ?? [];
  const word = wordsOf(literals[index]!).at(-1);
  return word === undefined || wordsOf(existing).includes(word);
}
