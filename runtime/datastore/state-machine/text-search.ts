/**
 * Lets SQLite skip rows by the text of their values, which costs far less than copying these rows. It uses
 * GLOB, because GLOB finds the first character with the C library, while `instr` compares at every byte. The
 * search is rough: it keeps every value that matches, and some others.
 */

/**
 * A value matches if it contains one of these texts before its first zero byte. There are at most
 * `maxSearchedTexts`.
 */
export type TextSearch = readonly Uint8Array[];

export const maxSearchedTexts = 3;

/** Longer values are kept without a search. This and the next limit bound the time for one page. */
const maxSearchedBytes = 8192;
const maxPatternBytes = 16;

/** The condition for a query with the column `value`. Its parameters are from `patternsOf`. */
export const matchesSearch = `(length(value) > ${maxSearchedBytes}
  ${' OR CAST(value AS TEXT) GLOB +?'.repeat(maxSearchedTexts)})`;

export function patternsOf(search: TextSearch): readonly (string | null)[] {
  const patterns = search.map(patternOf);
  return Array.from({ length: maxSearchedTexts }, (_, index) => patterns[index] ?? null);
}

/**
 * Uses the end of the text, where similar names differ, as far as GLOB takes it literally. The pattern does
 * not begin with a quote, because GLOB would stop at each of the many quotes in JSON.
 */
function patternOf(text: Uint8Array): string {
  const end = String.fromCharCode(...text.subarray(-maxPatternBytes));
  return `*${end.replace(/^.*(?:[^ -~]|[*?[])/s, '').replace(/^"+/, '')}*`;
}
