/**
 * Computes the result of encoding an object as protobuf and decoding it again. Every write does this several
 * times, so ordinary values are converted directly, without bytes in between. All other objects, and all
 * invalid ones, take the way through the codec, which also writes the error messages.
 */
import { parseJson, stringifyJson } from '../json-text.ts';
import { canonicalQuantity } from '../quantity.ts';
import type { ApiField, ApiType, FieldType, Registry, ScalarType } from '../registry.ts';
import type { SpecialType } from '../types-file.ts';
import { decodeObject, encodeObject } from './codec.ts';
import { CodecError } from './codec-error.ts';
import { Decoder, type Found } from './decode.ts';
import { Encoder, isAbsent, isBase64Text, ownValue } from './encode.ts';
import { splitApiVersion } from './envelope-decode.ts';
import { isObject, type JsonObject, type JsonValue } from './json-value.ts';
import { decodeSpecial } from './special-decode.ts';
import { encodeSpecial } from './special-encode.ts';

/** Deeper or larger objects go through the codec. Both numbers are far below the codec's own limits. */
const [maxDepth, maxValues] = [50, 100_000];

/**
 * Returns the same as `decodeObject(registry, encodeObject(registry, object))`.
 * @throws CodecError
 */
export function roundTrip(registry: Registry, object: JsonObject): JsonObject {
  return convertDirectly(registry, object) ?? decodeObject(registry, encodeObject(registry, object));
}

/** Returns null if the object must go through the codec. */
export function convertDirectly(registry: Registry, object: JsonObject): JsonObject | null {
  const { kind, apiVersion } = object;
  if (typeof kind !== 'string' || typeof apiVersion !== 'string') return null;
  const type = registry.kind({ ...splitApiVersion(apiVersion), kind });
  if (type === null || !apiVersion.isWellFormed()) return null;
  try {
    return { kind, apiVersion, ...new Converter(registry).message(type, object, 0) };
  } catch (error) {
    if (error instanceof CodecError) return null;
    throw error;
  }
}

function needsCodec(): never {
  throw new CodecError('wrongType', 'The value cannot be converted directly.');
}

/** Converts a single object. Its methods throw `CodecError` if the object must go through the codec. */
class Converter {
  readonly #decoder: Decoder;
  #encoder: Encoder | null = null;
  #values = 0;

  constructor(registry: Registry) {
    this.#decoder = new Decoder(registry);
  }

  message(type: ApiType, value: JsonValue, depth: number): JsonObject {
    const given = value ?? {};
    this.#values += type.fields.length;
    if (!isObject(given) || depth > maxDepth || this.#values > maxValues) return needsCodec();
    const found = type.fields.map((field) =>
      this.#field(field, (field.inline === true ? given : ownValue(given, field.json)) ?? null, depth),
    );
    return this.#decoder.toJson(type, found);
  }

  /** Returns undefined if protobuf would not contain the field. */
  #field(field: ApiField, value: JsonValue, depth: number): Found {
    if (field.shape === 'single')
      return isAbsent(field, value) ? undefined : this.#value(field.of, value, depth);
    if (value === null) return undefined;
    return field.shape === 'list' ? this.#list(field.of, value, depth) : this.#map(field.of, value, depth);
  }

  #list(of: FieldType, value: JsonValue, depth: number): Found {
    if (!Array.isArray(value)) return needsCodec();
    if (value.length === 0) return undefined;
    return Array.from(value as JsonValue[], (item) => this.#value(of, item ?? null, depth));
  }

  #map(of: FieldType, value: JsonValue, depth: number): Found {
    if (!isObject(value)) return needsCodec();
    const map = new Map<string, JsonValue>();
    for (const name of Object.keys(value)) {
      const item = this.#value(of, value[name] ?? null, depth);
      if (item === null || !name.isWellFormed()) return needsCodec();
      map.set(name, item);
    }
    return map.size === 0 ? undefined : map;
  }

  #value(of: FieldType, value: JsonValue, depth: number): JsonValue {
    this.#values += 1;
    if (this.#values > maxValues) return needsCodec();
    if (of.kind === 'scalar') return scalarOf(of.scalar, value);
    return of.kind === 'message' ? this.message(of.type, value, depth + 1) : this.#special(of.special, value);
  }

  #special(special: SpecialType, value: JsonValue): JsonValue {
    if (special === 'fields') return parseJson(stringifyJson(value));
    if (special === 'time' && (value === null || isPlainTime(value))) return value;
    if (special === 'quantity' && typeof value === 'string' && canonicalQuantity(value) === value)
      return value;
    // These types contain messages, whose depth and size are not counted here.
    if (special.startsWith('schemaOr')) return needsCodec();
    // Send only this value through the codec.
    this.#encoder ??= new Encoder(this.#decoder.registry);
    const { writer } = this.#encoder;
    const end = writer.sizeBytes;
    encodeSpecial(this.#encoder, special, value);
    return decodeSpecial(this.#decoder, special, writer.since(end));
  }
}

/** Whether the value is a valid time of this century, in the form that the codec writes. */
function isPlainTime(value: JsonValue): boolean {
  if (typeof value !== 'string' || !plainTime.test(value)) return false;
  const day = Number(value.slice(8, 10));
  // `Date` turns a day that does not exist, such as February 30, into a day of the next month.
  return day <= 28 || new Date(value).getUTCDate() === day;
}

const plainTime = /^20\d\d-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\dZ$/;

function scalarOf(scalar: ScalarType, value: JsonValue): JsonValue {
  switch (scalar) {
    case 'string':
      return value === null ? '' : typeof value === 'string' && value.isWellFormed() ? value : needsCodec();
    case 'bool':
      return value === null ? false : typeof value === 'boolean' ? value : needsCodec();
    case 'bytes':
      if (typeof value !== 'string' || !isBase64Text(value)) return needsCodec();
      return Buffer.from(value, 'base64').toString('base64');
    default:
      return value === null ? 0 : isOrdinaryInteger(scalar, value) ? value : needsCodec();
  }
}

/** Whether the value is a number that the codec leaves unchanged in a field of this type. */
function isOrdinaryInteger(scalar: ScalarType, value: JsonValue): boolean {
  if (typeof value !== 'number' || Object.is(value, -0)) return false;
  if (scalar === 'int64') return Number.isSafeInteger(value);
  return (value | 0) === value && (value >= 0 || scalar === 'int32');
}
