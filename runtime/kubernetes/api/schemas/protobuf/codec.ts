/** Converts Kubernetes objects between JSON and `application/vnd.kubernetes.protobuf`. */
import type { ApiType, Registry } from '../registry.ts';
import type { BackwardWriter } from './backward-writer.ts';
import { CodecError } from './codec-error.ts';
import { type DecodeLimits, Decoder } from './decode.ts';
import { Encoder } from './encode.ts';
import {
  decodeEnveloped,
  envelopeMark,
  splitApiVersion,
  typeMetaFields,
  unknownFields,
} from './envelope-decode.ts';
import type { JsonObject } from './json-value.ts';
import { wireTypes } from './reader.ts';

export interface DecodeOptions {
  readonly limits?: DecodeLimits;
  /** The type of the object if its envelope names no kind. */
  readonly expected?: ApiType;
}

/**
 * @returns the object as kube-apiserver would write it in JSON.
 * @throws CodecError if the bytes are invalid or the kind is unknown
 */
export function decodeObject(registry: Registry, bytes: Uint8Array, options: DecodeOptions = {}): JsonObject {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return decodeEnveloped(new Decoder(registry, options.limits), buffer, options.expected);
}

/**
 * @param object must have `kind` and `apiVersion`. Unknown fields are left out.
 * @throws CodecError if the kind is unknown or a value does not fit its field
 */
export function encodeObject(registry: Registry, object: JsonObject): Buffer {
  const { kind, apiVersion } = object;
  if (typeof kind !== 'string' || typeof apiVersion !== 'string') {
    throw new CodecError('unknownKind', 'The object has no kind and apiVersion.');
  }
  const type = registry.kind({ ...splitApiVersion(apiVersion), kind });
  if (type === null) {
    throw new CodecError(
      'unknownKind',
      `There is no kind "${kind}" in "${apiVersion}" that has a protobuf message.`,
    );
  }
  return encodeAs(registry, type, object, { kind, apiVersion });
}

/**
 * Encodes a message of a given type. The envelope names a kind only if one is passed.
 * @throws CodecError
 */
export function encodeAs(
  registry: Registry,
  type: ApiType,
  object: JsonObject,
  { kind, apiVersion }: { readonly kind: string; readonly apiVersion: string } = { kind: '', apiVersion: '' },
): Buffer {
  const encoder = new Encoder(registry);
  const { writer } = encoder;
  text(writer, unknownFields.contentType, '');
  text(writer, unknownFields.contentEncoding, '');
  nested(writer, unknownFields.raw, () => encoder.message(type, object));
  nested(writer, unknownFields.typeMeta, () => {
    text(writer, typeMetaFields.kind, kind);
    text(writer, typeMetaFields.apiVersion, apiVersion);
  });
  return Buffer.concat([envelopeMark, writer.finish()]);
}

function text(writer: BackwardWriter, field: number, value: string): void {
  writer.string(value);
  writer.tag(field, wireTypes.bytes);
}

function nested(writer: BackwardWriter, field: number, write: () => void): void {
  const end = writer.sizeBytes;
  write();
  writer.varint(writer.sizeBytes - end);
  writer.tag(field, wireTypes.bytes);
}
