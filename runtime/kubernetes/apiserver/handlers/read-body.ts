/** Decodes the body of a request from any encoding, and validates its fields. */

import { orNull } from '../../../base/or-null.ts';
import { duplicateFields } from '../../api/objects/duplicate-fields.ts';
import { countItems, isNestedDeeper, maxNestingDepth } from '../../api/objects/nesting.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { parseJson, stringifyJson } from '../../api/schemas/json-text.ts';
import { decodeObject } from '../../api/schemas/protobuf/codec.ts';
import { CodecError } from '../../api/schemas/protobuf/codec-error.ts';
import { requestLimits } from '../../api/schemas/protobuf/decode.ts';
import type { JsonObject, JsonValue } from '../../api/schemas/protobuf/json-value.ts';
import type { ApiType, Registry } from '../../api/schemas/registry.ts';
import { ApiError, invalid } from '../../api/status.ts';
import { type Encoding, encodingOfBody } from '../request/accept.ts';
import { asApiObject } from './check-body.ts';
import { readYaml } from './read-yaml.ts';

export type FieldValidation = 'Ignore' | 'Warn' | 'Strict';

export interface BodyText {
  readonly value: JsonValue;
  /** Paths of fields that occur twice in JSON. */
  readonly duplicates: readonly string[];
  /** The error message about duplicate keys in YAML; '' if there are none. */
  readonly repeated: string;
}

/** The kind that a body must have. */
export interface BodyKind {
  readonly type: ApiType | null;
  readonly unknownFields: (object: unknown) => readonly string[];
  /** Used if the body names no kind. Null for custom resources, whose bodies must name their kind. */
  readonly impliedKind: { readonly kind: string; readonly apiVersion: string } | null;
}

export interface Body {
  readonly object: ApiObject;
  /** For the `Warning` headers. */
  readonly warnings: readonly string[];
}

/**
 * @param text from the query; '' means `Warn`.
 * @throws ApiError (422)
 */
export function readFieldValidation(text: string): FieldValidation {
  if (text === '') return 'Warn';
  if (text === 'Ignore' || text === 'Warn' || text === 'Strict') return text;
  const message = `Unsupported value: ${JSON.stringify(text)}: supported values: "", "Ignore", "Strict", "Warn"`;
  const error = { reason: 'FieldValueNotSupported', field: 'fieldValidation', message } as const;
  throw invalid({ group: 'meta.k8s.io', kind: 'CreateOptions' }, '', [error]);
}

/**
 * @param takesProtobuf false for custom resources.
 * @throws ApiError (415)
 */
export function readEncoding(contentType: string | undefined, takesProtobuf: boolean): Encoding {
  const encoding = encodingOfBody(contentType);
  if (encoding !== null && (takesProtobuf || encoding !== 'protobuf')) return encoding;
  const protobuf = takesProtobuf ? ', application/vnd.kubernetes.protobuf' : '';
  const known = `application/json, application/yaml${protobuf}`;
  throw new ApiError(
    'UnsupportedMediaType',
    `the body of the request was in an unknown format - accepted media types include: ${known}`,
  );
}

/**
 * Parses a body or a patch in JSON or YAML.
 * @throws ApiError (400)
 */
export function readText(bytes: Uint8Array, encoding: 'json' | 'yaml'): BodyText {
  const text = decodeUtf8(bytes);
  if (encoding === 'json') return readJson(text, bytes);
  // Bodies declared as YAML are mostly JSON, which is valid YAML and is parsed much faster.
  const json = orNull(() => readJson(text, bytes));
  if (json === null) return readTextOfYaml(text);
  if (json.duplicates.length === 0) return json;
  return { ...json, duplicates: [], repeated: readTextOfYaml(text).repeated };
}

/** @throws ApiError (400) */
export function readBody(
  registry: Registry,
  kind: BodyKind,
  bytes: Uint8Array,
  encoding: Encoding,
  validation: FieldValidation,
): Body {
  if (encoding === 'protobuf') {
    return { object: withKind(readProtobuf(registry, kind.type, bytes), kind.impliedKind), warnings: [] };
  }
  const { value, duplicates, repeated } = readText(bytes, encoding);
  const object = withKind(asApiObject(value), kind.impliedKind);
  if (validation === 'Ignore') return { object, warnings: [] };
  const faults = [
    ...(repeated === '' ? [] : [repeated]),
    ...kind.unknownFields(object).map((path) => `unknown field "${path}"`),
    ...duplicates.map((path) => `duplicate field "${path}"`),
  ];
  if (validation === 'Warn' || faults.length === 0) return { object, warnings: faults.map(inOneLine) };
  const { kind: name, apiVersion } = object as { kind?: string; apiVersion?: string };
  const version = (apiVersion ?? '').split('/').at(-1);
  throw new ApiError(
    'BadRequest',
    `${name} in version "${version}" cannot be handled as a ${name}: strict decoding error: ${faults.join(', ')}`,
  );
}

/** Replaces line breaks and other white space by single spaces, because a header cannot have line breaks. */
export function inOneLine(sentence: string): string {
  return sentence.replaceAll(/\s+/g, ' ');
}

/** (k8s.io/apimachinery/pkg/runtime/serializer/json, gvkWithDefaults) */
function withKind(object: ApiObject, impliedKind: BodyKind['impliedKind']): ApiObject {
  if (impliedKind === null) return object;
  return {
    ...object,
    kind: object.kind || impliedKind.kind,
    apiVersion: object.apiVersion || impliedKind.apiVersion,
  };
}

/** A parsed `{}` takes thirty times its text. A body with more objects and lists is not parsed. */
const maxContainers = 250_000;

function readJson(text: string, bytes: Uint8Array): BodyText {
  if (bytes.length > 2 * maxContainers && countItems(bytes).containers > maxContainers)
    throw new ApiError(
      'RequestEntityTooLarge',
      `the body has more than ${maxContainers} objects and lists: split it`,
    );
  if (isNestedDeeper(bytes)) {
    throw new ApiError('BadRequest', `the body is nested more than ${maxNestingDepth} levels deep`);
  }
  try {
    const value = parseJson(text);
    return { value, duplicates: duplicateFields(text, value), repeated: '' };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new ApiError('BadRequest', `the body is not JSON: ${error.message}`);
  }
}

function readTextOfYaml(text: string): BodyText {
  try {
    const { value, repeated } = readYaml(text);
    // Convert the value to JSON text and back, so that dates become strings, and `maxNestingDepth` applies.
    const json = stringifyJson(value ?? null);
    return { ...readJson(json, Buffer.from(json)), repeated };
  } catch (error) {
    if (error instanceof ApiError) throw error;
    const [why = ''] = String(error instanceof Error ? error.message : error).split('\n');
    throw new ApiError('BadRequest', `the body is not YAML: ${why}`);
  }
}

function readProtobuf(registry: Registry, type: ApiType | null, bytes: Uint8Array): ApiObject {
  if (type === null) throw new ApiError('BadRequest', 'objects of this kind do not support protobuf');
  return asApiObject(decodeBody(registry, bytes, type));
}

/**
 * Decodes a protobuf body.
 * @param expected the type to use if the body names no kind.
 * @throws ApiError (400)
 */
export function decodeBody(registry: Registry, bytes: Uint8Array, expected: ApiType): JsonObject {
  try {
    // An empty message has only two bytes, so the size of the body is not enough of a limit.
    return decodeObject(registry, bytes, {
      expected,
      limits: { ...requestLimits, maxValues: 2 * maxContainers },
    });
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    throw new ApiError('BadRequest', `the body is not an object in protobuf: ${error.message}`);
  }
}

const utf8 = new TextDecoder('utf-8', { fatal: true });

function decodeUtf8(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    throw new ApiError('BadRequest', 'the body is not UTF-8');
  }
}
