/**
 * Encodes the events of a watch in protobuf (`application/vnd.kubernetes.protobuf;stream=watch`). A frame
 * begins with the length of the event in four bytes, big-endian. The event follows: a `meta/v1.WatchEvent`,
 * whose object has an envelope of its own.
 */
import type { Registry } from '../registry.ts';
import { BackwardWriter } from './backward-writer.ts';
import { encodeObject } from './codec.ts';
import type { JsonObject } from './json-value.ts';
import { wireTypes } from './reader.ts';

export type WatchEventType = 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';

const watchEventFields = { type: 1, object: 2 } as const;
/** The number of the field `raw` in `runtime.RawExtension`, which holds the encoded object. */
const rawField = 1;

/** @throws CodecError if the kind has no protobuf message */
export function encodeWatchFrame(registry: Registry, type: WatchEventType, object: JsonObject): Buffer {
  const writer = new BackwardWriter();
  writer.bytes(encodeObject(registry, object));
  writer.tag(rawField, wireTypes.bytes);
  writer.varint(writer.sizeBytes);
  writer.tag(watchEventFields.object, wireTypes.bytes);
  writer.string(type);
  writer.tag(watchEventFields.type, wireTypes.bytes);
  const event = writer.finish();
  const length = Buffer.alloc(4);
  length.writeUInt32BE(event.length);
  return Buffer.concat([length, event]);
}
