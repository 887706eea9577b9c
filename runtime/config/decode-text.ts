/**
 * Decodes text files that a person has written: recipes, configurations, user data, lists. A byte-order mark
 * names the encoding. Without a mark, the text must be UTF-8. Other encodings are refused, because a wrong
 * guess could silently change a secret. Pure.
 */
import { isUtf8 } from 'node:buffer';

export type TextEncoding = 'utf8' | 'utf16le' | 'utf16be';

export type DecodedText =
  | { readonly kind: 'text'; readonly text: string; readonly encoding: TextEncoding }
  /** The line and the problem, for a message such as "FILE, line 3: …". */
  | { readonly kind: 'undecodable'; readonly line: number; readonly problem: string };

export const notUtf8 = 'this file is not UTF-8; save it as UTF-8';

/** Longer marks come first, because the UTF-32 mark begins with the bytes of the UTF-16 mark. */
const byteOrderMarks: readonly (readonly [mark: readonly number[], encoding: TextEncoding | 'UTF-32'])[] = [
  [[0xff, 0xfe, 0x00, 0x00], 'UTF-32'],
  [[0x00, 0x00, 0xfe, 0xff], 'UTF-32'],
  [[0xef, 0xbb, 0xbf], 'utf8'],
  [[0xff, 0xfe], 'utf16le'],
  [[0xfe, 0xff], 'utf16be'],
];

/** The first bytes of files that people may mistake for text. */
const otherFiles: readonly (readonly [start: string, what: string])[] = [
  ['PK\x03\x04', 'an archive or a document of an office program (.zip, .xlsx, .docx, .ods)'],
  ['\xd0\xcf\x11\xe0', 'a document of an office program (.xls, .doc)'],
  ['{\\rtf', 'a formatted document (.rtf)'],
  ['%PDF', 'a PDF document'],
  ['\x1f\x8b', 'a file packed by gzip'],
];

/** Returns the text without its byte-order mark. Lines end with `\n` or `\r\n`. */
export function decodeText(bytes: Uint8Array): DecodedText {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const [mark, encoding] = byteOrderMarks.find(([start]) =>
    start.every((byte, at) => buffer[at] === byte),
  ) ?? [[], null];
  if (encoding === 'UTF-32')
    return undecodable(1, 'this file is UTF-32, which is not read; save it as UTF-8');
  const content = buffer.subarray(mark.length);
  const decoded =
    encoding === null || encoding === 'utf8' ? decodeUtf8(content) : decodeUtf16(content, encoding);
  if (decoded.kind === 'undecodable') return decoded;
  const zeroAt = decoded.text.indexOf('\0');
  if (zeroAt >= 0)
    return undecodable(
      lineAt(decoded.text, zeroAt),
      'this line contains a zero byte: this is not a text file',
    );
  // Old Macintosh programs end lines with \r alone. YAML does not end a comment at \r, so the parser would
  // ignore all lines after the first comment.
  const text = decoded.text.includes('\n') ? decoded.text : decoded.text.replaceAll('\r', '\n');
  return { ...decoded, text };
}

/** Encodes a text, without a byte-order mark. */
export function encodeText(text: string, encoding: TextEncoding): Buffer {
  if (encoding === 'utf8') return Buffer.from(text, 'utf8');
  const bytes = Buffer.from(text, 'utf16le');
  return encoding === 'utf16be' ? bytes.swap16() : bytes;
}

function decodeUtf8(content: Buffer): DecodedText {
  const start = content.toString('latin1', 0, 8);
  const other = otherFiles.find(([first]) => start.startsWith(first));
  if (other !== undefined)
    return undecodable(1, `this is ${other[1]}, not text; save it as plain text, in UTF-8`);
  // All texts that are read here begin with an ASCII character, so in UTF-16 one of the first two bytes is
  // zero.
  if (/^(\0[^\0]|[^\0]\0)/.test(start))
    return undecodable(1, 'this file is UTF-16 without a byte-order mark; save it as UTF-8');
  if (isUtf8(content)) return { kind: 'text', text: content.toString('utf8'), encoding: 'utf8' };
  return undecodable(firstBadLine(content), notUtf8);
}

function decodeUtf16(content: Buffer, encoding: 'utf16le' | 'utf16be'): DecodedText {
  const whole = content.subarray(0, content.length - (content.length % 2));
  const text = (encoding === 'utf16be' ? Buffer.from(whole).swap16() : whole).toString('utf16le');
  if (whole.length === content.length && text.isWellFormed()) return { kind: 'text', text, encoding };
  const good = text.isWellFormed() ? text.length : text.toWellFormed().indexOf('\uFFFD');
  return undecodable(lineAt(text, good), 'this file begins as UTF-16 and is damaged here; save it as UTF-8');
}

/**
 * Returns the number of the first line that is not UTF-8. Each line can be checked separately, because in
 * UTF-8 a line feed is never a part of another character.
 */
function firstBadLine(content: Buffer): number {
  let line = 1;
  for (let from = 0; from < content.length; line += 1) {
    const end = content.indexOf(0x0a, from);
    const to = end < 0 ? content.length : end + 1;
    if (!isUtf8(content.subarray(from, to))) return line;
    from = to;
  }
  return line;
}

function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length;
}

function undecodable(line: number, problem: string): DecodedText {
  return { kind: 'undecodable', line, problem };
}
