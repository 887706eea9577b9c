/** Parses and writes JSON like Go, without losing precision: integers beyond 2^53 are bigints. Pure. */
import type { JsonValue } from './protobuf/json-value.ts';

/** Only numbers of 16 digits or more can lose precision, so text without them is parsed the fast way. */
const longNumber = /\d{16}/;

/** Throws `SyntaxError`. */
export function parseJson(text: string): JsonValue {
  if (!longNumber.test(text)) return JSON.parse(text) as JsonValue;
  return JSON.parse(text, reviveExactly as (key: string, value: unknown) => unknown) as JsonValue;
}

export function stringifyJson(value: JsonValue | object): string {
  try {
    return JSON.stringify(value);
  } catch (error) {
    // `JSON.stringify` throws a TypeError for bigints, and for cycles, which no value here has.
    if (!(error instanceof TypeError)) throw error;
    return JSON.stringify(value, writeExactly);
  }
}

/** Puts each value on a line of its own and indents it, like Go. */
export function indentJson(text: string): string {
  let depth = 0;
  const line = (): string => `\n${'  '.repeat(depth)}`;
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\]:,]/g, (token) => {
    switch (token) {
      case '{':
      case '[':
        depth += 1;
        return token + line();
      case '}':
      case ']':
        depth -= 1;
        return line() + token;
      case ',':
        return token + line();
      case ':':
        return ': ';
      default:
        return token;
    }
  });
}

function reviveExactly(_: string, value: unknown, context: { readonly source?: string }): unknown {
  if (typeof value !== 'number' || Number.isSafeInteger(value) || context.source === undefined) return value;
  return /^-?\d+$/.test(context.source) ? BigInt(context.source) : value;
}

function writeExactly(_: string, value: unknown): unknown {
  // `JSON.rawJSON` has been standard since 2025, but is still missing in TypeScript's library.
  const { rawJSON } = JSON as typeof JSON & { rawJSON(text: string): unknown };
  return typeof value === 'bigint' ? rawJSON(value.toString()) : value;
}
