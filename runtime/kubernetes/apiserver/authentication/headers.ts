/**
 * Represents each header as a list of values, because a header such as `Impersonate-Group` may occur several
 * times. Pure.
 */

/** The values by header name in lower case. */
export type Headers = Readonly<Record<string, readonly string[] | undefined>>;

/**
 * Decodes a header value as UTF-8, like Go's servers. Node.js has decoded the value as Latin-1, so that each
 * byte is one character.
 */
export function fromHeaderText(value: string): string {
  return isAscii(value) ? value : Buffer.from(value, 'latin1').toString('utf8');
}

/** The reverse of `fromHeaderText`: returns the value that makes Node.js send the text in UTF-8. */
export function toHeaderText(text: string): string {
  return isAscii(text) ? text : Buffer.from(text, 'utf8').toString('latin1');
}

function isAscii(text: string): boolean {
  return Buffer.byteLength(text) === text.length;
}

/** @param raw alternating names and values, like `rawHeaders` of HTTP/1.1 and HTTP/2 */
export function readHeaders(raw: readonly string[]): Headers {
  const headers: Record<string, string[]> = Object.create(null);
  for (let at = 0; at + 1 < raw.length; at += 2) {
    const name = (raw[at] as string).toLowerCase();
    headers[name] ??= [];
    headers[name].push(fromHeaderText(raw[at + 1] as string));
  }
  return headers;
}
