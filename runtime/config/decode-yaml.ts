/**
 * Decodes a YAML file. Bytes that are not UTF-8 are accepted in comments, where they cannot change a value.
 * Editors on Windows write such bytes for letters with accents. Pure.
 */
import { CST, Lexer } from 'yaml';
import { type DecodedText, decodeText } from './decode-text.ts';

export function decodeYaml(bytes: Uint8Array): DecodedText {
  const decoded = decodeText(bytes);
  if (decoded.kind === 'text' || decoded.lossy === undefined) return decoded;
  const line = firstDamagedLine(decoded.lossy);
  return line === null ? { kind: 'text', text: decoded.lossy, encoding: 'utf-8' } : { ...decoded, line };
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
