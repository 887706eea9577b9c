/**
 * Encodes the events of a watch in the requested form: lines of JSON, or length-prefixed protobuf messages.
 * (k8s.io/apimachinery/pkg/apis/meta/v1, WatchEvent)
 */
import {
  type ApiObject,
  decodeFromStore,
  metadataPieces,
  objectHead,
  servedPieces,
} from '../../api/objects/object-bytes.ts';
import { stringifyJson } from '../../api/schemas/json-text.ts';
import type { JsonObject } from '../../api/schemas/protobuf/json-value.ts';
import { encodeWatchFrame } from '../../api/schemas/protobuf/watch-frame.ts';
import type { Status } from '../../api/status.ts';
import type { ObjectEvent } from '../storage/watch-events.ts';
import type { AnswerOptions } from './answer.ts';
import { makeTableOf, metadataOnly, writeAnswer } from './answer.ts';
import type { ServedKind } from './served-kind.ts';

export interface WatchFrames {
  readonly mediaType: string;
  readonly event: (event: ObjectEvent) => Uint8Array;
  /**
   * Like `event`, for a change that other watches get too. The event is encoded only once for all these
   * watches.
   */
  readonly sharedEvent: (event: ObjectEvent) => Uint8Array;
  /** @param endsInitialEvents true for the bookmark after the last of the existing objects */
  readonly bookmark: (revision: number, endsInitialEvents: boolean) => Uint8Array;
  readonly error: (status: Status) => Uint8Array;
}

type EventType = ObjectEvent['type'] | 'BOOKMARK' | 'ERROR';

/**
 * The annotations that mark the end of a streamed list. The blueprint is the list without its items, in the
 * encoding of the watch. client-go adds the items to the blueprint. Without a blueprint, client-go falls back
 * to an ordinary list request. (k8s.io/apiserver/pkg/endpoints/handlers/response.go, watchListTransformer)
 */
function initialEventsEnd(kind: ServedKind, { form, registry }: AnswerOptions): Record<string, string> {
  const isPartial = form.as !== null;
  const head = isPartial
    ? { kind: 'PartialObjectMetadataList', apiVersion: 'meta.k8s.io/v1' }
    : { kind: `${kind.resource.kind}List`, apiVersion: kind.apiVersion };
  const isTyped = isPartial || kind.type !== null;
  const list = { ...head, metadata: {}, items: isTyped && form.encoding !== 'protobuf' ? null : [] };
  const blueprint = Buffer.concat(writeAnswer(list, registry, { ...form, pretty: false }));
  return {
    'k8s.io/initial-events-end': 'true',
    'kubernetes.io/initial-events-list-blueprint': blueprint.toString('base64'),
  };
}

/** The encoded events of the changes that are being delivered. The key is the object's stored bytes. */
const sharedFrames = new WeakMap<
  Uint8Array,
  (Omit<ObjectEvent, 'bytes'> & { form: string; frame: Uint8Array })[]
>();

/** @param form names the encoding. Watches with the same `form` share their encoded events. */
function shared(form: string, encode: WatchFrames['event']): WatchFrames['event'] {
  return (event) => {
    const { type, bytes, revision } = event;
    const frames = sharedFrames.get(bytes) ?? [];
    for (const one of frames)
      if (one.form === form && one.type === type && one.revision === revision) return one.frame;
    const frame = encode(event);
    sharedFrames.set(bytes, [...frames, { form, type, revision, frame }]);
    return frame;
  };
}

export function watchFrames(kind: ServedKind, options: AnswerOptions): WatchFrames {
  const { form } = options;
  const frame = form.encoding === 'protobuf' ? protobufFrame(options) : jsonFrame;
  const head = objectHead(kind.resource.kind, kind.apiVersion);
  const undecoded = (bytes: Uint8Array, revision: number): readonly Uint8Array[] | null => {
    if (form.encoding !== 'json' || form.as === 'Table') return null;
    if (form.as !== null) return metadataPieces(bytes, head, revision);
    return servedPieces(bytes, head, revision, { inTypedList: false });
  };
  let withColumns = true;
  const inForm = (object: ApiObject): JsonObject => {
    if (form.as === null) return object as JsonObject;
    if (form.as !== 'Table') return metadataOnly(object);
    const { resourceVersion } = object.metadata;
    const table = makeTableOf(
      kind,
      [object],
      { resourceVersion: String(resourceVersion) },
      options,
      withColumns,
    );
    withColumns = false;
    return table as JsonObject;
  };
  const event: WatchFrames['event'] = ({ type, bytes, revision }) => {
    const pieces = undecoded(bytes, revision);
    if (pieces !== null) return joinLine(type, pieces);
    return frame(type, inForm(decodeFromStore(bytes, revision)));
  };
  return {
    // Like kube-apiserver, adds `stream=watch` only to media types other than JSON.
    mediaType: form.encoding === 'json' ? form.mediaType : `${form.mediaType};stream=watch`,
    event,
    // Events that are tables cannot be shared, because only the first event of each watch has the columns.
    sharedEvent: form.as === 'Table' ? event : shared(`${form.encoding} ${form.as}`, event),
    bookmark: (revision, endsInitialEvents) => {
      const zero = kind.managed.zero as ApiObject;
      const annotations = endsInitialEvents ? { annotations: initialEventsEnd(kind, options) } : {};
      const metadata = { resourceVersion: String(revision), creationTimestamp: null, ...annotations };
      const object = { ...zero, metadata } as unknown as ApiObject;
      // Only a row's object can carry the annotation that ends the initial events.
      if (form.as !== 'Table' || endsInitialEvents) return frame('BOOKMARK', inForm(object));
      const table = {
        kind: 'Table',
        apiVersion: 'meta.k8s.io/v1',
        metadata: { resourceVersion: String(revision) },
      };
      return frame('BOOKMARK', { ...table, columnDefinitions: null, rows: [] } as JsonObject);
    },
    error: (status) => frame('ERROR', status as unknown as JsonObject),
  };
}

type Frame = (type: EventType, object: JsonObject) => Uint8Array;

const protobufFrame =
  ({ registry }: AnswerOptions): Frame =>
  (type, object) =>
    encodeWatchFrame(registry, type, object);

const jsonFrame: Frame = (type, object) =>
  Buffer.from(`{"type":"${type}","object":${stringifyJson(object)}}\n`);

const lineEnd = Buffer.from('}\n');

function joinLine(type: EventType, pieces: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat([Buffer.from(`{"type":"${type}","object":`), ...pieces, lineEnd]);
}
