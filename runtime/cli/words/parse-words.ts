/**
 * Parses the command line so that each word stays the text that was typed. On its own, the parser `cac` turns
 * "007" and "1e3" into numbers, drops a single hyphen, reads "true" after a flag as the flag's value, and
 * ignores what follows "--". It also takes any word for the value of a flag with a hyphen in its name.
 */
import type { CAC } from 'cac';

/**
 * The prefix that marks a word as text. This works because no process argument can contain this character,
 * and `cac` does not convert words that begin with it.
 */
const mark = '\0';

/** Sets `args`, `options` and `matchedCommand` of `cli`, and runs nothing. `argv` is like `process.argv`. */
export function parseWords(cli: CAC, argv: readonly string[]): void {
  const [program, words] = [argv.slice(0, 2), withForeignWords(cli, argv.slice(2))];
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const before = words.slice(0, end).map((word) => (isOption(word) ? markValue(word) : markWord(word)));
  const after = words.slice(end + 1).map((word) => mark + word);
  const flags = flagsWithHyphens(cli, words);
  cli.parse([...program, ...before.map((word) => flags.get(word) ?? word), ...after], { run: false });
  cli.args = cli.args.map(unmark);
  cli.options = Object.fromEntries(
    Object.entries(cli.options).map(([name, value]) => [
      name,
      Array.isArray(value) ? value.map(unmark) : unmark(value),
    ]),
  );
}

/** Puts "--" before an argument `...command`, because the options after it belong to that command. */
export function withForeignWords(cli: CAC, words: readonly string[]): readonly string[] {
  const { args = [], options = [] } = cli.commands.find((one) => one.isMatched(words[0] ?? '')) ?? {};
  const before = args.findIndex(({ value, variadic }) => variadic && value === 'command');
  const takesValue = (word = '') =>
    options.some(({ isBoolean, rawName }) => !isBoolean && rawName.split(/,? /).includes(word));
  const places = [...words.keys()].filter((at) => !isOption(words[at]!) && !takesValue(words[at - 1]));
  const first = places[before + 1];
  return before < 0 || first === undefined || words.slice(0, first + 1).includes('--')
    ? words
    : words.toSpliced(first, 0, '--');
}

/** Maps flags such as `--api-only` to `--apiOnly`, because `cac` knows only the second form as a flag. */
function flagsWithHyphens(cli: CAC, words: readonly string[]): ReadonlyMap<string, string> {
  const name = words.find((word) => !isOption(word)) ?? '';
  const options = cli.commands.find((command) => command.isMatched(name))?.options ?? [];
  const flags = options.filter(({ isBoolean, negated }) => isBoolean && !negated);
  return new Map(flags.map((flag) => [flag.rawName.replace(/^-\w, /, ''), `--${flag.name}`]));
}

/** Values can begin with hyphens too: a list in YAML (`- a`), a YAML document or a certificate (`---`). */
function isOption(word: string): boolean {
  return /^--?[^\s-]/.test(word);
}

function markWord(word: string): string {
  return isNumeric(word) || word.startsWith('-') || ['true', 'false'].includes(word) ? mark + word : word;
}

/** Marks the value in `--name=value`. A flag can have the value "true" or "false", which stays as it is. */
function markValue(option: string): string {
  const [name = '', value] = option.split(/=(.*)/s);
  return value !== undefined && isNumeric(value) ? `${name}=${mark}${value}` : option;
}

/** Whether `cac` would turn the word into a number. This includes an empty word. */
function isNumeric(word: string): boolean {
  return Number.isFinite(Number(word));
}

function unmark<Value>(value: Value): Value | string {
  return typeof value === 'string' && value.startsWith(mark) ? value.slice(mark.length) : value;
}
