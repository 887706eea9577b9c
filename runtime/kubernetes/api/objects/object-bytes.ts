/**
 * Encodes objects for the store as the JSON that most clients read, but without the resource version. The
 * resource version need not be stored, because it equals the revision at which the object was stored. Kind,
 * apiVersion and metadata come first, as in kube-apiserver. The resource version can therefore be inserted at
 * a known position, and objects are sent without parsing them.
 */

import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../schemas/generated/types/api-core-v1.ts';
import type { ObjectMeta } from '../schemas/generated/types/meta-v1.ts';
import { parseJson, stringifyJson } from '../schemas/json-text.ts';
import { endOfObject } from './nesting.ts';

/** The first bytes of every stored object of one kind. */
export interface ObjectHead {
  /** `{"kind":"Pod","apiVersion":"v1","metadata":{` */
  readonly whole: Buffer;
}

const metadataStart = '"metadata":{';

export function objectHead(kind: string, apiVersion: string): ObjectHead {
  const type = `"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)}`;
  return { whole: Buffer.from(`{${type},${metadataStart}`) };
}

/** An object of the API. `metadata` is always present, but can be empty, as in a review. */
export interface ApiObject {
  readonly kind: string;
  readonly apiVersion: string;
  readonly metadata: ObjectMetadata;
  readonly [field: string]: unknown;
}

/** An object that the server has sent, such as `Typed<Pod>`. It is both a `Pod` and an `ApiObject`. */
export type Typed<Type> = Type & ApiObject;

/**
 * An object with the fields of `Type`, whatever its `kind` says. As a parameter, it accepts a `Typed<Type>`
 * and an untyped `ApiObject`, but no object whose fields have other types.
 */
export type ObjectLike<Type> = Partial<Omit<Type, 'kind' | 'apiVersion'>> & ApiObject;

export type PodObject = ObjectLike<Pod>;
export type NodeObject = ObjectLike<Node>;
export type ClaimObject = ObjectLike<PersistentVolumeClaim>;
export type VolumeObject = ObjectLike<PersistentVolume>;

/** `ObjectMeta`, where the fields that identify an object are never explicitly `undefined`. */
export interface ObjectMetadata extends Readonly<ObjectMeta> {
  readonly name?: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly [field: string]: unknown;
}

/** Encodes an object for the store. */
export function encodeForStore(object: ApiObject): Buffer {
  const { kind, apiVersion, metadata, ...others } = object;
  const { resourceVersion, ...kept } = metadata;
  return Buffer.from(stringifyJson({ kind, apiVersion, metadata: kept, ...others }));
}

/**
 * Decodes an object from the store. Throws `SyntaxError` if the bytes are not JSON.
 * @param revision at which it was stored; 0 for an object that is not stored and has no resource version
 */
export function decodeFromStore(bytes: Uint8Array, revision: number): ApiObject {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();
  const object = parseJson(text) as unknown as ApiObject;
  if (revision === 0) return object;
  return { ...object, metadata: { ...object.metadata, resourceVersion: String(revision) } };
}

/**
 * The buffers that make up the answer for a stored object, to be sent one after the other.
 * @param revision at which it was stored; 0 for an object that is not stored and has no resource version
 * @param inTypedList the object is an item of a list of its kind, and does not repeat kind and apiVersion
 * @returns null if the bytes do not begin with the expected `ObjectHead`. Another program or version wrote
 * such bytes, so the caller must decode them
 */
export function servedPieces(
  stored: Uint8Array,
  head: ObjectHead,
  revision: number,
  { inTypedList }: { readonly inTypedList: boolean },
): readonly Uint8Array[] | null {
  const { whole } = head;
  if (stored.length <= whole.length || Buffer.compare(stored.subarray(0, whole.length), whole) !== 0)
    return null;
  const rest = stored.subarray(whole.length);
  if (revision === 0) return [inTypedList ? listItemHead : whole, rest];
  // Metadata without any other field needs no comma.
  const separator = rest[0] === closingBrace ? '' : ',';
  const version = Buffer.from(`"resourceVersion":"${revision}"${separator}`);
  return inTypedList ? [listItemHead, version, rest] : [whole, version, rest];
}

/**
 * Like `servedPieces`, for the object's `PartialObjectMetadata`. The garbage collector watches every object
 * in this form.
 */
export function metadataPieces(
  stored: Uint8Array,
  head: ObjectHead,
  revision: number,
): readonly Uint8Array[] | null {
  const end = endOfObject(stored, head.whole.length);
  const pieces =
    end < 0 ? null : servedPieces(stored.subarray(0, end), head, revision, { inTypedList: false });
  return pieces === null ? null : [partialHead.whole, ...pieces.slice(1), objectEnd];
}

const partialHead = objectHead('PartialObjectMetadata', 'meta.k8s.io/v1');
const objectEnd = Buffer.from('}');
const closingBrace = '}'.charCodeAt(0);
/** The first bytes of an item in a list of its kind. */
export const listItemHead = Buffer.from(`{${metadataStart}`);
