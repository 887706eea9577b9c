/** The members of `Decoder` and `Encoder` that `special-decode.ts` and `special-encode.ts` use. */
import type { ApiType, FieldType, Registry } from '../registry.ts';
import type { BackwardWriter } from './backward-writer.ts';
import type { JsonObject, JsonValue } from './json-value.ts';

export interface Decoding {
  readonly registry: Registry;
  message(type: ApiType, bytes: Buffer): JsonObject;
  value(of: FieldType, bytes: Buffer): JsonValue;
}

export interface Encoding {
  readonly registry: Registry;
  readonly writer: BackwardWriter;
  /** Writes the fields of a message, without its length. */
  message(type: ApiType, value: JsonValue): void;
  /** Creates an error with the path of the current value. */
  wrongType(wanted: string, value: JsonValue): Error;
}
