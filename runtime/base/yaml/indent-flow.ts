/**
 * YAML demands that the further lines of `[…]`, `{…}` and quoted text are indented, but kubectl does not.
 * This file adds the indentation, which changes neither values nor line numbers. Pure.
 */
import { CST, Lexer } from 'yaml';

/** Each repair reads the text again. This many characters are read at most. */
const maxWork = 2 ** 24;

export function indentFlowValues(original: string): string {
  let text = original;
  for (let work = 0, last = -1; work < maxWork; work += text.length) {
    const start = findCutValue(text);
    if (start <= last) break;
    last = start;
    // At the top level, a value needs no indentation, so the lexer finds its true end.
    const end = start + lengthOfValue(text.slice(start));
    const lines = text.slice(start, end).split('\n');
    const width = start - text.lastIndexOf('\n', start);
    if (lines.length * width > maxWork) break;
    text = text.slice(0, start) + lines.join(`\n${' '.repeat(width)}`) + text.slice(end);
  }
  return text;
}

/** Returns the offset of the first value that the lexer ends early; -1 if there is none. */
function findCutValue(text: string): number {
  let start = -1;
  for (const { source, offset, depth } of tokensOf(text)) {
    if (depth === 0) start = offset;
    const [quote] = /^["']/.exec(source) ?? [];
    const isOpen = quote !== undefined && (source.length === 1 || !source.endsWith(quote));
    if (source === CST.FLOW_END || isOpen) return start;
  }
  return -1;
}

function lengthOfValue(text: string): number {
  for (const { offset, depth } of tokensOf(text)) if (offset > 0 && depth === 0) return offset;
  return text.length;
}

/** Yields all tokens but unquoted text, each with the number of brackets that are open before it. */
function* tokensOf(text: string): Generator<{ source: string; offset: number; depth: number }> {
  const markers: readonly string[] = [CST.DOCUMENT, CST.FLOW_END, CST.SCALAR];
  let [offset, depth, previous] = [0, 0, ''];
  for (const source of new Lexer().lex(text)) {
    if (previous !== CST.SCALAR) {
      yield { source, offset, depth };
      if (source === '[' || source === '{') depth += 1;
      if (source === ']' || source === '}') depth -= 1;
    }
    if (!markers.includes(source)) offset += source.length;
    previous = source;
  }
}
