/**
 * A local copy of a resource's objects, kept up to date. It lists the objects in pages and then watches them.
 * After a watch has ended, the next one continues with the changes since then. If the server no longer has
 * these changes, the objects are listed again. Listeners are notified exactly once of each change to the
 * copy. (k8s.io/client-go/tools/cache: Reflector, SharedIndexInformer)
 */

import { backoff } from '../../../base/backoff.ts';
import { type Clock, pause } from '../../../base/clock.ts';
import type { Log } from '../../../base/logging/log.ts';
import type { ApiObject, Typed } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient, Listed } from '../api-client.ts';
import type { WatchEvent } from '../lists.ts';
import { keyOf } from '../object-ref.ts';
import { type Lister, objectIndex } from './object-index.ts';

/** A creation has only `next`, a deletion has only `old`, and an update has both. */
export interface Change<Type = unknown> {
  readonly old: Typed<Type> | null;
  readonly next: Typed<Type> | null;
}

export interface Informer<Type = unknown> {
  readonly lister: Lister<Type>;
  /** Resolves when the first list is complete. Never resolves if the informer is stopped before that. */
  readonly synced: Promise<void>;
  readonly hasSynced: () => boolean;
  /**
   * Whether the copy contains all changes up to this resource version. The version comes from another
   * request, such as a write.
   */
  readonly hasReached: (resourceVersion: string) => boolean;
  /**
   * The listener first gets all known objects, as new ones. If it throws, it still gets the other objects.
   */
  readonly listen: (listener: (change: Change<Type>) => void) => void;
  /** Logs the error of a listener, for informers that pass this one on. */
  readonly report?: ReportFault | undefined;
}

type ReportFault = (change: Change, error: unknown) => void;

export interface InformerOptions {
  readonly client: ApiClient;
  readonly of: Listed;
  /** Returns the part of an object that is kept. Default: all of it. */
  readonly keep?: ((object: ApiObject) => ApiObject) | undefined;
  readonly clock: Clock;
  /** A random number from 0 to 1. */
  readonly random: () => number;
  readonly log: Log;
  readonly signal: AbortSignal;
}

const pageSize = 500;
const firstPauseMilliseconds = 200;
const maxPauseMilliseconds = 30_000;

export function openInformer(options: InformerOptions): Informer {
  const index = objectIndex();
  const listeners: ((change: Change) => void)[] = [];
  const { promise: synced, resolve: finish } = Promise.withResolvers<void>();
  let isSynced = false;
  let reached = 0;
  const report: ReportFault = ({ old, next }, error) =>
    options.log.error(
      {
        resource: options.of.resource,
        key: keyOf((next ?? old) as ApiObject),
        error: (error as Error)?.stack ?? String(error),
      },
      'an object could not be processed, and is skipped: change or delete it',
    );
  const tell = (old: ApiObject | null, next: ApiObject | null): void => {
    for (const listener of listeners) listener({ old, next });
  };
  const put = (object: ApiObject): void => {
    const next = trimmed(options.keep?.(object) ?? object, options.of.metadataOnly === true);
    const old = index.put(next);
    if (old?.metadata.resourceVersion === next.metadata.resourceVersion) return;
    const isAnother = old !== null && old.metadata.uid !== next.metadata.uid;
    if (isAnother) tell(old, null);
    tell(isAnother ? null : old, next);
  };
  const remove = (key: string): void => {
    const old = index.remove(key);
    if (old !== null) tell(old, null);
  };
  const copy: Copy = {
    put,
    remove,
    keys: () => index.lister.all().map(keyOf),
    onListed: () => {
      isSynced = true;
      finish();
    },
    onReached: (version) => {
      reached = Number(version);
    },
  };
  void follow(options, copy);
  return {
    lister: index.lister,
    synced,
    hasSynced: () => isSynced,
    hasReached: (resourceVersion) => reached >= Number(resourceVersion),
    report,
    listen: (given) => {
      const listener = isolated(given, report);
      listeners.push(listener);
      for (const object of index.lister.all()) listener({ old: null, next: object });
    },
  };
}

/** Keeps an error about one object from the other objects and listeners. It would return at each start. */
export function isolated<Type>(
  listener: (change: Change<Type>) => void,
  report: ReportFault,
): (change: Change<Type>) => void {
  return (change) => {
    try {
      listener(change);
    } catch (error) {
      report(change, error);
    }
  };
}

interface Copy {
  readonly put: (object: ApiObject) => void;
  readonly remove: (key: string) => void;
  readonly keys: () => readonly string[];
  readonly onListed: () => void;
  readonly onReached: (resourceVersion: string) => void;
}

/**
 * Runs until the informer is stopped. `through` is the resource version up to which the copy is complete; ''
 * if the objects must be listed.
 */
async function follow(options: InformerOptions, copy: Copy): Promise<void> {
  const { clock, random, signal, log, of } = options;
  let through = '';
  let failures = 0;
  const advance = (version: string): void => {
    through = version;
    failures = 0;
    copy.onReached(version);
  };
  while (!signal.aborted) {
    const startedMilliseconds = clock.now();
    try {
      if (through === '') {
        advance(await listAll(options, copy));
        copy.onListed();
      }
      await watchOn(options, copy, through, advance);
      // Watch again without a pause, unless this watch ended at once.
      if (clock.now() - startedMilliseconds > firstPauseMilliseconds) continue;
    } catch (error) {
      if (signal.aborted) return;
      const isTooOld = error instanceof ApiError && error.code === 410;
      if (isTooOld) through = '';
      else
        log.debug(
          { resource: of.resource, error: String(error) },
          'a list or watch failed and is started again',
        );
      if (isTooOld && failures === 0) continue;
    }
    const longest = backoff(failures, { first: firstPauseMilliseconds, max: maxPauseMilliseconds });
    failures += 1;
    await pause(clock, longest * (0.5 + random() / 2), signal);
  }
}

/**
 * Reads the whole list, and makes the copy equal to it.
 * @returns the list's resource version
 */
async function listAll(
  { client, of, signal }: InformerOptions,
  { put, remove, keys }: Copy,
): Promise<string> {
  const objects: ApiObject[] = [];
  let next = '';
  let version = '';
  do {
    const requested = next === '' ? { limit: pageSize } : { limit: pageSize, continue: next };
    const part = await client.list(of, requested);
    if (signal.aborted) throw new ApiError('Timeout', 'stopped');
    objects.push(...part.items);
    next = part.continue;
    version = part.resourceVersion;
  } while (next !== '');
  const seen = new Set(objects.map(keyOf));
  for (const key of keys()) if (!seen.has(key)) remove(key);
  for (const object of objects) put(object);
  return version;
}

/**
 * Calls `advance` after each event, so that the next watch continues from there. No event is lost if a watch
 * breaks off, because no two events have the same resource version.
 */
async function watchOn(
  { client, of, signal }: InformerOptions,
  { put, remove }: Copy,
  through: string,
  advance: (version: string) => void,
): Promise<void> {
  const onEvent = ({ type, object }: WatchEvent): void => {
    if (type === 'ADDED' || type === 'MODIFIED') put(object);
    if (type === 'DELETED') remove(keyOf(object));
    advance(object.metadata.resourceVersion ?? '');
  };
  await client.watch(of, { resourceVersion: through }, onEvent, signal);
}

/**
 * Leaves out managed fields: they are as long as the rest of the object, and no controller reads them. The
 * server keeps them if a write leaves them out. With `metadataOnly`, labels and annotations are left out as
 * well: such callers only need owners and finalizers.
 */
function trimmed(object: ApiObject, metadataOnly: boolean): ApiObject {
  const { managedFields, labels, annotations, ...metadata } = object.metadata;
  if (metadataOnly) return { ...object, metadata };
  if (managedFields === undefined) return object;
  const texts = {
    ...(labels === undefined ? {} : { labels }),
    ...(annotations === undefined ? {} : { annotations }),
  };
  return { ...object, metadata: { ...metadata, ...texts } };
}
