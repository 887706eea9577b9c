/**
 * Encodes the headers of answers, without a table of recent fields and without the Huffman code. So the
 * encoder has no state, and the size of an answer reveals nothing about other answers. (RFC 7541, 7.1)
 */
import { connectionHeaders, isValidField } from './field.ts';
import { staticTable } from './static-table.ts';

export type AnswerHeaders = Readonly<Record<string, string | readonly string[]>>;

/**
 * Each block begins by setting the size of the table to 0. A client that has reduced its table requires such
 * a confirmation. (RFC 7541, 4.2)
 */
const noTable = '\x20';
const indexedNames = new Map(staticTable.map(([name], index) => [name, integer(index + 1, 4)]));

/**
 * Leaves out the headers that HTTP/2 forbids. Throws if a name or value has forbidden characters.
 * @param date for the header `date`, if `headers` has none
 */
export function encodeHeaders(code: number, headers: AnswerHeaders, date: string): Buffer {
  let text = noTable + field(':status', String(code));
  let hasDate = false;
  for (const [given, values] of Object.entries(headers)) {
    const name = given.toLowerCase();
    if (connectionHeaders.has(name)) continue;
    hasDate ||= name === 'date';
    if (typeof values === 'string') text += field(name, values);
    else for (const value of values) text += field(name, value);
  }
  return Buffer.from(hasDate ? text : text + field('date', date), 'latin1');
}

function field(name: string, value: string): string {
  if (!isValidField(name, value)) throw new Error(`the header ${JSON.stringify(name)} cannot be sent`);
  const start = indexedNames.get(name) ?? `\0${integer(name.length, 7)}${name}`;
  return start + integer(value.length, 7) + value;
}

/** (RFC 7541, 5.1) */
function integer(value: number, prefixBits: number): string {
  const full = (1 << prefixBits) - 1;
  if (value < full) return String.fromCharCode(value);
  let text = String.fromCharCode(full);
  let rest = value - full;
  for (; rest >= 0x80; rest >>= 7) text += String.fromCharCode((rest & 0x7f) | 0x80);
  return text + String.fromCharCode(rest);
}
