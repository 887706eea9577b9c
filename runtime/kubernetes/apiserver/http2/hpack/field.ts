/** A header field. It is checked when it is made, so a field from the table is not checked at each use. */

export interface Field {
  readonly name: string;
  /** Latin-1, without spaces and tabs at its ends. */
  readonly value: string;
  /** The size that counts for the table and for limits. (RFC 7541, 4.1) */
  readonly sizeBytes: number;
  readonly isNameValid: boolean;
  readonly isValid: boolean;
}

const namePattern = /^:?[!#$%&'*+\-.^_`|~0-9a-z]+$/;
const controlCharacter = /[^\t\x20-\x7e\x80-\xff]/;

export function toField(name: string, value: string): Field {
  return withValue({ name, isNameValid: namePattern.test(name) }, value);
}

/** Does not check the name again, because two bytes of a header block can refer to a long name. */
export function withValue({ name, isNameValid }: Pick<Field, 'name' | 'isNameValid'>, value: string): Field {
  const sizeBytes = name.length + value.length + 32;
  const isValid = isNameValid && !controlCharacter.test(value);
  return { name, value: trimmed(value), sizeBytes, isNameValid, isValid };
}

/** (RFC 9113, 8.2.1) */
export function isValidField(name: string, value: string): boolean {
  return namePattern.test(name) && !controlCharacter.test(value);
}

/** `String.trim` would also remove the byte A0, which can end a character of UTF-8. */
function trimmed(value: string): string {
  let start = 0;
  let end = value.length;
  while (start < end && isBlank(value.charCodeAt(start))) start += 1;
  while (start < end && isBlank(value.charCodeAt(end - 1))) end -= 1;
  return value.slice(start, end);
}

function isBlank(code: number): boolean {
  return code === 0x20 || code === 0x09;
}

/** HTTP/2 forbids these headers of HTTP/1.1. (RFC 9113, 8.2.2) */
export const connectionHeaders: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
]);
