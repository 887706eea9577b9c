/**
 * The error for invalid protobuf, and for objects that cannot be encoded. Clients can cause both kinds of
 * error, so neither may crash the server.
 */

export type CodecErrorCode =
  /** The bytes are not a valid message. */
  | 'malformed'
  /** A value does not fit the type of its field. */
  | 'wrongType'
  /** The kind is missing or unknown. */
  | 'unknownKind'
  /** The object is nested too deeply, or has too many values. */
  | 'tooLarge';

export class CodecError extends Error {
  override readonly name = 'CodecError';
  readonly code: CodecErrorCode;
  /** The path of the value, such as `spec.containers[0].name`; '' for the whole object. */
  readonly path: string;

  constructor(code: CodecErrorCode, what: string, path: readonly (string | number)[] = []) {
    const place = path.map((part) => (typeof part === 'number' ? `[${part}]` : `.${part}`)).join('');
    const where = place.replace(/^\./, '');
    super(where === '' ? what : `${where}: ${what}`);
    this.code = code;
    this.path = where;
  }
}
