/**
 * Decodes a YAML file. Bytes that are not UTF-8 are accepted in comments, where they cannot change a value.
 * Editors on Windows write such bytes for letters with accents. Pure.
 */
import { CST, Lexer } from 'yaml';
import { type DecodedText, decodeText, notUtf8 } from './decode-text.ts';

export function decodeYaml(bytes: Uint8Array): DecodedText {
  const decoded = decodeText(bytes);
  const lossy = decodeLossy(bytes, decoded);
  if (lossy === null) return decoded;
  const line = firstDamagedLine(lossy);
  return line === null
    ? { kind: 'text', text: lossy, encoding: 'utf8' }
    : { kind: 'undecodable', line, problem: notUtf8 };
}

/**
 * Returns the text with U+FFFD for each invalid byte. Returns null if the file has no fault, or another one.
 * @param decoded the result of `decodeText`
 */
export function decodeLossy(bytes: Uint8Array, decoded: DecodedText): string | null {
  if (decoded.kind === 'text' || decoded.problem !== notUtf8) return null;
  const again = decodeText(Buffer.from(Buffer.from(bytes).toString('utf8')));
  return again.kind === 'text' ? again.text : null;
}

/** Returns the first line with U+FFFD outside of a comment; null if there is none. */
export function firstDamagedLine(text: string): number | null {
  let [line, previous] = [1, ''];
  for (const token of new Lexer().lex(text)) {
    const isComment = token.startsWith('#') && previous !== CST.SCALAR;
    const lines = token.split('\n');
    const at = isComment ? -1 : lines.findIndex((one) => one.includes('\uFFFD'));
    if (at >= 0) return line + at;
    line += lines.length - 1;
    previous = token;
  }
  return null;
}
