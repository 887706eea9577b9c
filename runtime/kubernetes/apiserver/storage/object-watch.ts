/**
 * Watches objects in the store from any revision that has not been compacted. Every event is reported exactly
 * once, whichever node serves the watch. (k8s.io/apiserver/pkg/storage/etcd3/watcher.go)
 */
import { type Change, prefixEnd } from '../../../datastore/state-machine/model.ts';
import { type Store, StoreError } from '../../../datastore/store.ts';
import { ApiError } from '../../api/status.ts';
import { type Conversion, servedBytes } from './object-store.ts';
import { type ObjectEvent, type Selects, toEvent } from './watch-events.ts';

export interface ObjectWatchOptions {
  readonly store: Store;
  /** The prefix of the watched keys; ends with a slash. */
  readonly prefix: string;
  /** The first revision that is reported. */
  readonly startRevision: number;
  /** Selects the objects to watch; null for all. Called with objects in the version that is served. */
  readonly selects: Selects | null;
  /** Null if objects are stored in the version that is served. */
  readonly conversion?: Conversion | null;
}

export interface ObjectWatchHandlers {
  /**
   * `through` returns the revision up to which all events have been reported. The server can send this
   * revision to the client as a bookmark.
   */
  readonly onStarted: (through: () => number) => void;
  /** Called with one or more events, in order. If it returns a promise, the watch waits for it. */
  readonly onEvents: (events: readonly ObjectEvent[]) => void | Promise<void>;
}

/**
 * Resolves when `signal` aborts. Rejects with `ApiError`: 'Expired' if the start revision has been compacted,
 * or if the watch fell so far behind that unread events were compacted. The client must then list again.
 */
export async function watchObjects(
  { store, prefix, startRevision, selects, conversion = null }: ObjectWatchOptions,
  handlers: ObjectWatchHandlers,
  signal: AbortSignal,
): Promise<void> {
  const key = Buffer.from(prefix);
  const request = { key, end: prefixEnd(key), startRevision, previous: true };
  const report = (changes: readonly Change[]): void | Promise<void> => {
    const events: ObjectEvent[] = [];
    for (const change of changes) {
      const event = toEvent(change, selects);
      if (event === 'lost') throw expired(startRevision, null);
      if (event !== null) events.push(event);
    }
    if (events.length > 0) return handlers.onEvents(events);
  };
  try {
    await store.watch(
      request,
      {
        onStarted: (_, through) => handlers.onStarted(through),
        // Without a conversion, report the events synchronously. While a watch waits for a promise, it misses
        // live changes, and must then read them from the history.
        onBatch: ({ changes }) =>
          conversion === null ? report(changes) : asServed(changes, conversion).then(report),
      },
      signal,
    );
  } catch (error) {
    throw toWatchError(error, startRevision);
  }
}

async function asServed(changes: readonly Change[], conversion: Conversion): Promise<readonly Change[]> {
  const stored = changes.flatMap((change) => [
    change.type === 'delete' ? null : change.value,
    change.previous?.value,
  ]);
  const there = stored.filter((bytes) => bytes !== null && bytes !== undefined);
  const served = (await servedBytes(there, conversion)).values();
  const next = (): Uint8Array => served.next().value as Uint8Array;
  return changes.map((change) => {
    const value = change.type === 'delete' ? change.value : next();
    const { previous } = change;
    if (previous === undefined || previous === null) return { ...change, value };
    return { ...change, value, previous: { ...previous, value: next() } };
  });
}

function toWatchError(error: unknown, startRevision: number): unknown {
  if (!(error instanceof StoreError)) return error;
  if (error.code === 'compacted') return expired(startRevision, error.revision ?? null);
  // Leave out `retryAfterSeconds`, because a retry would fail in the same way.
  if (error.code === 'invalid') return new ApiError('InternalError', error.message);
  return new ApiError('ServiceUnavailable', `the watch has ended: ${error.message}`, {
    retryAfterSeconds: 1,
  });
}

function expired(startRevision: number, oldest: number | null): ApiError {
  const kept = oldest === null ? '' : ` (${oldest})`;
  return new ApiError('Expired', `too old resource version: ${startRevision - 1}${kept}`);
}
