/**
 * Finds characters that make a YAML text mean something different from what it seems to mean: hidden
 * characters from web pages, word processors and keyboards, and characters with a special meaning at the
 * start of a value. Each message says what is wrong. It never quotes the value, which may be a secret. Pure.
 */
import { type Alias, isScalar, type Pair, type Scalar, type YAMLParseError } from 'yaml';

/** `offset` is the position in the text. `message` is shown after the file name and the line number. */
export interface Trap {
  readonly offset: number;
  readonly message: string;
}

/** Characters that look like a space but are not one in YAML, and characters without a width. */
const oddSpaces: Readonly<Record<string, string>> = {
  '\u00a0': 'a no-break space',
  '\u202f': 'a no-break space',
  '\u3000': 'a full-width space',
  '\u200b': 'an invisible character (U+200B)',
  '\u2060': 'an invisible character (U+2060)',
  '\ufeff': 'an invisible character (U+FEFF)',
};
const odd = '[\\u00a0\\u202f\\u3000\\u200b\\u2060\\ufeff\\u2000-\\u200a\\u205f]';
const invisible = /[\u200b\u2060\ufeff\u00ad]/;

/** Patterns for characters that break the structure of a line, each with its message. */
const structure: readonly (readonly [pattern: RegExp, message: (found: string) => string])[] = [
  [/^[ \t]*()(```|~~~)/gm, () => 'this line belongs to the page that the text was copied from; take it out'],
  [new RegExp(`^([ \\t]*)(${odd})`, 'gm'), (found) => `${nameOf(found)} is used instead of a normal space`],
  [
    new RegExp(`^([ \\t]*(?:- *)?[\\w.-]+:)(${odd})`, 'gm'),
    (found) => `${nameOf(found)} is used instead of a normal space`,
  ],
  [new RegExp(`^([ \\t]*-)(${odd})`, 'gm'), (found) => `${nameOf(found)} is used instead of a normal space`],
  [/^([ \t]*(?:- *)?[\w.-]+)(：)/gm, () => 'a full-width colon is used instead of ":"'],
  [/^([ \t]*)([–—•·])[ \t]/gm, () => 'a dash or dot of a word processor is used instead of "-"'],
];

/** The range from `from` (inclusive) to `to` (exclusive). */
export interface TextRange {
  readonly from: number;
  readonly to: number;
}

/**
 * Finds the first character that breaks the structure of the text, and so may cause further errors. Returns
 * null if there is no such character.
 * @param blocks the block texts, which may contain any characters
 */
export function findStructureTrap(text: string, blocks: readonly TextRange[]): Trap | null {
  const isOutside = (offset: number): boolean =>
    !blocks.some(({ from, to }) => from <= offset && offset < to);
  const found = structure.flatMap(([pattern, message]) => {
    for (const { 1: before = '', 2: character = '', index } of text.matchAll(pattern)) {
      const offset = index + before.length;
      if (isOutside(offset)) return [{ offset, message: message(character) }];
    }
    return [];
  });
  return found.sort((a, b) => a.offset - b.offset)[0] ?? null;
}

/** Finds hidden or special characters in a key or a value. Block texts may contain any characters. */
export function trapIn(scalar: Scalar): Trap | null {
  const { source = '', type, value, range, anchor } = scalar;
  const offset = range?.[0] ?? 0;
  if (typeof value !== 'string') {
    const isAnchorOnly = value === null && source === '' && anchor !== undefined;
    return isAnchorOnly ? { offset, message: 'a value that begins with & needs quotes' } : null;
  }
  if (isBlock(scalar)) return null;
  const hidden = invisible.exec(value)?.[0];
  if (hidden !== undefined)
    return {
      offset,
      message: `the name or value contains ${nameOf(hidden)}; type it again, or copy it as plain text`,
    };
  if (type !== 'PLAIN') return null;
  const edge = new RegExp(`^${odd}|${odd}$`).exec(value)?.[0];
  if (edge !== undefined)
    return {
      offset,
      message: `${nameOf(edge)} is at the ${value.startsWith(edge) ? 'start' : 'end'} of the name or value; delete it`,
    };
  if (/^[“”„«»‘’‚].*[“”«»‘’]$/s.test(value))
    return {
      offset,
      message: 'the name or value has quotes of a word processor, which would become part of it; write "…"',
    };
  return null;
}

/** Whether the value is a block text, which begins after `|` or `>`. */
export function isBlock({ type }: Scalar): boolean {
  return type === 'BLOCK_LITERAL' || type === 'BLOCK_FOLDED';
}

/**
 * Finds `key:value` without a space in `{ … }`. YAML reads the whole text as a key, so the usual message
 * about an unknown field would reveal the value.
 */
export function trapInPair({ key, value }: Pair): Trap | null {
  if (!isScalar(key) || key.type !== 'PLAIN' || typeof key.value !== 'string') return null;
  const name = /^([A-Za-z]\w{0,40}):./.exec(key.value)?.[1];
  const isEmpty = value === null || (isScalar(value) && value.value === null);
  return name === undefined || !isEmpty
    ? null
    : { offset: key.range?.[0] ?? 0, message: `a space is missing after "${name}:"` };
}

/** Finds an alias (`*name`) that has no earlier anchor (`&name`). */
export function trapInAlias({ source, range }: Alias, anchors: ReadonlySet<string>): Trap | null {
  if (anchors.has(source)) return null;
  return { offset: range?.[0] ?? 0, message: 'a value that begins with * needs quotes' };
}

/** Messages for errors of the parser. They replace the parser's own messages, which would quote the text. */
const quotingErrors: Readonly<Partial<Record<YAMLParseError['code'], string>>> = {
  BAD_DIRECTIVE: 'a line that begins with % is not a field',
  BAD_DQ_ESCAPE: 'in "…" a backslash must be doubled; in single quotes it need not be',
  BAD_SCALAR_START: 'a value that begins with @, ` or % needs quotes',
  MULTIPLE_DOCS: 'a second document begins here (--- or ...), but the file must contain only one',
  TAB_AS_INDENT: 'a tab is used instead of spaces',
  TAG_RESOLVE_FAILED: 'a value that begins with ! needs quotes',
};

/** Describes an error of the parser without quoting the text. */
export function describeSyntaxError({ code, message }: Pick<YAMLParseError, 'code' | 'message'>): string {
  const own = quotingErrors[code];
  if (own !== undefined) return own;
  if (code !== 'UNEXPECTED_TOKEN') return message.split('\n')[0] ?? '';
  return message.startsWith('Block scalar header')
    ? 'a value that begins with | or > needs quotes'
    : 'something does not belong here: check quotes, brackets and indentation, also in the line before';
}

function nameOf(character: string): string {
  return (
    oddSpaces[character] ??
    `an unusual space (U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')})`
  );
}
