/**
 * Decodes the envelope of an object: four bytes, then `runtime.Unknown` with the kind, the version and the
 * message.
 */
import type { ApiType } from '../registry.ts';
import { CodecError } from './codec-error.ts';
import type { Decoding } from './coding.ts';
import type { JsonObject } from './json-value.ts';
import { bytesOf, stringsOf } from './reader.ts';

/** `k8s` and a zero byte. */
export const envelopeMark = Buffer.from('k8s\0');

export const unknownFields = { typeMeta: 1, raw: 2, contentEncoding: 3, contentType: 4 } as const;
export const typeMetaFields = { apiVersion: 1, kind: 2 } as const;

export function isEnveloped(bytes: Uint8Array): boolean {
  return bytes.length >= envelopeMark.length && envelopeMark.equals(bytes.subarray(0, envelopeMark.length));
}

/**
 * Returns the object. If the envelope names a kind, the object begins with `kind` and `apiVersion`, as in the
 * JSON of Go.
 * @param expected the type of the object if the envelope names no kind
 */
export function decodeEnveloped(decoding: Decoding, bytes: Buffer, expected?: ApiType): JsonObject {
  if (!isEnveloped(bytes)) {
    throw new CodecError(
      'malformed',
      'This is not a Kubernetes object in protobuf: it does not begin with "k8s" and a zero byte.',
    );
  }
  const unknown = bytes.subarray(envelopeMark.length);
  const typeMeta = Buffer.concat(bytesOf(unknown, unknownFields.typeMeta));
  const apiVersion = stringsOf(typeMeta, typeMetaFields.apiVersion).at(-1) ?? '';
  const kind = stringsOf(typeMeta, typeMetaFields.kind).at(-1) ?? '';
  const raw = bytesOf(unknown, unknownFields.raw).at(-1) ?? Buffer.alloc(0);
  if (kind === '' && apiVersion === '' && expected !== undefined) return decoding.message(expected, raw);
  const type = decoding.registry.kind({ ...splitApiVersion(apiVersion), kind });
  if (type === null) {
    throw new CodecError(
      'unknownKind',
      `There is no kind "${kind}" in "${apiVersion}" that has a protobuf message.`,
    );
  }
  return { kind, apiVersion, ...decoding.message(type, raw) };
}

export function splitApiVersion(apiVersion: string): { readonly group: string; readonly version: string } {
  const slash = apiVersion.indexOf('/');
  return { group: apiVersion.slice(0, Math.max(slash, 0)), version: apiVersion.slice(slash + 1) };
}
