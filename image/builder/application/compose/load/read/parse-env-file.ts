/**
 * Parses `.env`, `env_file` and `label_file` (Compose specification, "Env_file format"). Messages name the
 * line, but never its content, because these files hold passwords. Pure.
 */
import { type Origin, refuse, type ScalarNode, scalarNode } from '../tree.ts';
import { type InterpolationContext, interpolate } from './interpolate.ts';

export interface EnvFile {
  readonly text: string;
  /** The file's name in messages. */
  readonly name: string;
  /** Whether values are taken as written, with quotes and dollar signs (`format: raw`). */
  readonly isRaw?: boolean;
}

export type EnvValues = Map<string, ScalarNode & { readonly value: string }>;

const expected = 'write NAME=value, with no space in the name, or begin a comment with #';
const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
  '"': '"',
  $: '$$',
};

/** Adds the file's variables to `values`. References use `context.lookUp` first, and then `values`. */
export function parseEnvFile(file: EnvFile, values: EnvValues, context: InterpolationContext): void {
  const lookUp = (name: string) => context.lookUp(name) ?? values.get(name)?.value;
  context.count('characters', file.text.length, { file: file.name });
  for (const { name, template, literal, origin } of file.isRaw ? rawLines(file) : assignments(file)) {
    context.count('values', 1, origin);
    const value =
      template === undefined
        ? (literal ?? context.lookUp(name))
        : interpolate(template, origin, { ...context, lookUp, isConfidential: true });
    if (value !== undefined) values.set(name, { ...scalarNode(value, origin), value });
  }
}

/** A name without `template` and `literal` takes the value of the variable with that name. */
interface Assignment {
  readonly name: string;
  readonly template?: string;
  readonly literal?: string;
  readonly origin: Origin;
}

function* rawLines({ text, name: file }: EnvFile): Generator<Assignment> {
  for (const [index, written] of text.split(/\r?\n/).entries()) {
    const line = written.trimStart();
    if (line === '' || line.startsWith('#')) continue;
    const origin = { file, line: index + 1, hasVariables: true };
    const [name = ''] = line.split('=', 1);
    if (name === '' || /\s/.test(name)) throw refuse(origin, expected);
    yield name === line ? { name, origin } : { name, literal: line.slice(name.length + 1), origin };
  }
}

function* assignments({ text, name: file }: EnvFile): Generator<Assignment> {
  let [position, line] = [0, 1];
  const take = (pattern: RegExp): string => {
    pattern.lastIndex = position;
    const [found = ''] = pattern.exec(text) ?? [];
    position += found.length;
    for (let at = found.indexOf('\n'); at >= 0; at = found.indexOf('\n', at + 1)) line += 1;
    return found;
  };
  for (take(/\s*/y); position < text.length; take(/\s*/y)) {
    if (take(/#[^\n]*/y) !== '') continue;
    const origin = { file, line, hasVariables: true };
    take(/export[ \t]+/y);
    const name = take(/[\p{L}\p{N}_.[\]-]*/uy);
    take(/[^\S\n]*/y);
    const hasValue = take(/[=:][^\S\n]*/y) !== '';
    if (!hasValue && (text[position] ?? '\n') !== '\n') throw refuse(origin, expected);
    // Compose accepts a line without a name, such as a row of equals signs.
    if (name === '') take(/[^\n]*/y);
    else yield { name, origin, ...(hasValue ? takeValue(take, origin) : {}) };
  }
}

function takeValue(take: (pattern: RegExp) => string, origin: Origin): Omit<Assignment, 'name' | 'origin'> {
  const quote = take(/["']/y);
  if (quote === '')
    return {
      template: take(/[^\n]*/y)
        .split(' #', 1)[0]!
        .trimEnd(),
    };
  const piece = quote === '"' ? /[^"\\]+|\\./sy : /[^'\\]+|\\./sy;
  let content = '';
  for (let next = take(piece); next !== ''; next = take(piece))
    content += next === `\\${quote}` ? quote : next;
  if (take(/["']/y) === '') throw refuse(origin, `the value has no closing quote: add ${quote} at its end`);
  return quote === '"' ? { template: replaceEscapes(content) } : { literal: content };
}

function replaceEscapes(content: string): string {
  return content.replace(/\\(?:0([0-3][0-7]{2})|(.))/g, (whole, octal?: string, letter = '') =>
    octal === undefined ? (escapes[letter] ?? whole) : String.fromCharCode(Number.parseInt(octal, 8)),
  );
}
