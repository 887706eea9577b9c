/**
 * Decodes text files that a person has written: recipes, configurations, user data, lists. A file is UTF-8,
 * or UTF-16 with a byte-order mark. Other bytes are refused, because a guess could change a secret. Pure.
 */

export type TextEncoding = 'utf-8' | 'utf-16le' | 'utf-16be';

export type DecodedText =
  | { readonly kind: 'text'; readonly text: string; readonly encoding: TextEncoding }
  /** The line and the problem, for a message such as "FILE, line 3: …". */
  | { readonly kind: 'undecodable'; readonly line: number; readonly problem: string };

const notUtf8 = 'this file is not UTF-8; save it as UTF-8';

/** Returns the text without its byte-order mark. */
export function decodeText(bytes: Uint8Array): DecodedText {
  const mark = Buffer.from(bytes.subarray(0, 2)).toString('hex');
  const encoding = mark === 'fffe' ? 'utf-16le' : mark === 'feff' ? 'utf-16be' : 'utf-8';
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return undecodable(new TextDecoder(encoding).decode(bytes), '\uFFFD', notUtf8);
  }
  if (text.includes('\0')) return undecodable(text, '\0', notUtf8);
  // YAML does not end a comment at \r, so it would silently ignore the rest of such a file.
  if (/^[^\r\n]*\r[^\r\n]/.test(text))
    return undecodable(
      text,
      '\r',
      'this line ends with CR alone; save the file with the line ends LF or CRLF',
    );
  return { kind: 'text', text, encoding };
}

function undecodable(text: string, character: string, problem: string): DecodedText {
  return { kind: 'undecodable', line: text.split(character, 1)[0]!.split('\n').length, problem };
}
