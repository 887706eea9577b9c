/** Reads the lists and watches that the server sends. */

import type { ApiObject, Typed } from '../api/objects/object-bytes.ts';
import { listAt, numberAt, stringAt } from '../api/objects/read-path.ts';
import { parseJson } from '../api/schemas/json-text.ts';
import type { HttpAnswer } from '../apiserver/http/exchange.ts';
import { errorOfStatus, readAnswer } from './answers.ts';

export interface ObjectList<Type = unknown> {
  readonly items: readonly Typed<Type>[];
  readonly resourceVersion: string;
  /** '' on the last page. */
  readonly continue: string;
  /** The number of items after this page; 0 if it is unknown. */
  readonly remaining: number;
}

export interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK';
  readonly object: ApiObject;
}

/**
 * Reads a page of a list. Adds `kind` and `apiVersion` to the items, because the items of a typed list lack
 * them.
 */
export function readList(answer: HttpAnswer): ObjectList {
  const list = readAnswer(answer);
  const kind = stringAt(list, 'kind').replace(/List$/, '');
  const apiVersion = stringAt(list, 'apiVersion');
  return {
    items: listAt(list, 'items').map((item) => ({ kind, apiVersion, ...(item as object) }) as ApiObject),
    resourceVersion: stringAt(list, 'metadata', 'resourceVersion'),
    continue: stringAt(list, 'metadata', 'continue'),
    remaining: numberAt(list, 'metadata', 'remainingItemCount'),
  };
}

const lineEnd = 0x0a;

/**
 * Splits a stream into watch events. The server in this process sends one event per chunk. Chunks from other
 * servers can begin or end in the middle of an event. The returned function throws `ApiError` if an event is
 * an error.
 */
export function watchFrames(onEvent: (event: WatchEvent) => void): (bytes: Uint8Array) => void {
  let rest: Uint8Array = new Uint8Array();
  return (bytes) => {
    let left = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
    for (let end = left.indexOf(lineEnd); end >= 0; end = left.indexOf(lineEnd)) {
      const line = left.subarray(0, end + 1);
      left = left.subarray(end + 1);
      if (line.length > 1) onEvent(watchFrame(line));
    }
    rest = left;
  };
}

function watchFrame(bytes: Uint8Array): WatchEvent {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();
  const { type, object } = parseJson(text) as unknown as { readonly type: string; readonly object: unknown };
  if (type === 'ERROR') throw errorOfStatus(object);
  return { type: type as WatchEvent['type'], object: object as ApiObject };
}
