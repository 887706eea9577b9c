/**
 * Decodes text files that a person has written: recipes, configurations, user data, lists. A file is UTF-8,
 * or UTF-16 with a byte-order mark. Other bytes are refused, because a guess could change a secret. Pure.
 */

import { orNull } from '../base/or-null.ts';

export type TextEncoding = 'utf-8' | 'utf-16le' | 'utf-16be';

export type DecodedText =
  | { readonly kind: 'text'; readonly text: string; readonly encoding: TextEncoding }
  | {
      /** The line and the problem, for a message such as "FILE, line 3: …". */
      readonly kind: 'undecodable';
      readonly line: number;
      readonly problem: string;
      /** Set for UTF-8 with some invalid bytes, each of which is U+FFFD here. */
      readonly lossy?: string;
    };

const problem = 'this file is not UTF-8; save it as UTF-8';

/** Returns the text without its byte-order mark. */
export function decodeText(bytes: Uint8Array): DecodedText {
  const mark = Buffer.from(bytes.subarray(0, 2)).toString('hex');
  const encoding = mark === 'fffe' ? 'utf-16le' : mark === 'feff' ? 'utf-16be' : 'utf-8';
  const read = new TextDecoder(encoding).decode(bytes);
  // YAML does not end a comment at \r, so it would silently ignore the rest of a file with such line ends.
  const text = read.includes('\n') ? read : read.replaceAll('\r', '\n');
  const lineOf = (character: string) => text.split(character, 1)[0]!.split('\n').length;
  if (text.includes('\0')) return { kind: 'undecodable', line: lineOf('\0'), problem };
  const isValid = orNull(() => new TextDecoder(encoding, { fatal: true }).decode(bytes)) !== null;
  if (isValid) return { kind: 'text', text, encoding };
  return {
    kind: 'undecodable',
    line: lineOf('\uFFFD'),
    problem,
    ...(encoding === 'utf-8' && { lossy: text }),
  };
}
