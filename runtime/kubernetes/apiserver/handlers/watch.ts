/**
 * Serves a watch: existing objects, then events and bookmarks, until the client disconnects or the time is
 * over. (k8s.io/apiserver/pkg/endpoints/handlers/watch.go)
 */

import { clearInterval, clearTimeout, setInterval, setTimeout } from '../../../base/host/time.ts';
import type { Store } from '../../../datastore/store.ts';
import { ApiError } from '../../api/status.ts';
import { readFlag } from '../request/flags.ts';
import { watchObjects } from '../storage/object-watch.ts';
import type { Selects } from '../storage/watch-events.ts';
import { planWatch, type WatchPlan } from '../storage/watch-plan.ts';
import { type ApiRequest, answerOptionsOf, belowOf, formOf, type Service } from './api-request.ts';
import { listSelected, readSelection, type Selection, selectsOf } from './select.ts';
import type { ServedKind } from './served-kind.ts';
import { type WatchFrames, watchFrames } from './watch-frames.ts';

/**
 * Sends an event. If the client is slow, the sink returns a promise, and the watch waits for that promise.
 */
export type Sink = (frame: Uint8Array) => void | Promise<void>;

export interface OpenWatch {
  readonly mediaType: string;
  /**
   * Sends events until the watch ends, at the latest when `signal` aborts or the time is over. Never rejects
   * with `ApiError`, because errors are sent as events after the answer has begun.
   */
  readonly run: (sink: Sink, signal: AbortSignal) => Promise<void>;
}

const bookmarkMilliseconds = 60_000;
/**
 * If the client names no timeout, a watch ends after a random time between 30 and 60 minutes, so that clients
 * do not all reconnect at the same time.
 */
const minSeconds = 1_800;

/**
 * @param random from 0 to 1.
 * @param lost aborted when this node can no longer serve watches. The watch then ends
 * @throws ApiError, which the caller sends as a Status
 */
export function openWatch(
  service: Service & { readonly store: Store },
  kind: ServedKind,
  request: ApiRequest,
  random: number,
  lost?: AbortSignal,
): OpenWatch {
  const plan = planOf(request.query);
  // An event must be a single line, so it is never indented.
  const form = { ...formOf(request, kind), pretty: false };
  const selection = readSelection(kind, request);
  const selects = selectsOf(kind, selection);
  const seconds = readTimeout(request.query.get('timeoutSeconds') ?? '', random);
  const frames = watchFrames(kind, answerOptionsOf(service, request, form));
  const bookmarks = readFlag(request.query, 'allowWatchBookmarks');
  const below = belowOf(request.info);
  const run = async (sink: Sink, signal: AbortSignal): Promise<void> => {
    const over = new AbortController();
    const end = (): void => over.abort();
    const timer = setTimeout(end, seconds * 1000);
    const endings = [signal, kind.ended, lost].filter((one) => one !== undefined && one !== null);
    for (const one of endings) one.addEventListener('abort', end, { once: true });
    if (endings.some((one) => one.aborted)) end();
    const ended = over.signal;
    const watch = { kind, below, selection, selects, plan, frames, bookmarks, sink, store: service.store };
    try {
      await follow(watch, ended);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (!ended.aborted) await sink(frames.error(error.toStatus()));
    } finally {
      clearTimeout(timer);
      for (const one of endings) one.removeEventListener('abort', end);
    }
  };
  return { mediaType: frames.mediaType, run };
}

interface Watch {
  readonly kind: ServedKind;
  readonly store: Store;
  readonly below: string;
  readonly selection: Selection;
  readonly selects: Selects | null;
  readonly plan: WatchPlan;
  readonly frames: WatchFrames;
  readonly bookmarks: boolean;
  readonly sink: Sink;
}

async function follow(watch: Watch, signal: AbortSignal): Promise<void> {
  const { plan } = watch;
  const after = plan.kind === 'after' ? plan.revision : await sendState(watch, plan);
  if (signal.aborted) return;
  const { kind, below, store, frames, sink } = watch;
  // This promise resolves when all earlier events are sent. A bookmark waits for it.
  let sending: Promise<void> = Promise.resolve();
  let timer: NodeJS.Timeout | undefined;
  const onStarted = (through: () => number): void => {
    if (!watch.bookmarks) return;
    timer = setInterval(() => {
      void sending.then(() => sink(frames.bookmark(through(), false))).catch(() => {});
    }, bookmarkMilliseconds);
  };
  const onEvents: Parameters<typeof watchObjects>[1]['onEvents'] = (events) => {
    let busy: Promise<void>[] | null = null;
    for (const event of events) {
      const sent = sink(frames.sharedEvent(event));
      if (sent === undefined) continue;
      busy ??= [];
      busy.push(sent);
    }
    if (busy === null) return;
    sending = Promise.all(busy).then(() => {});
    return sending;
  };
  const prefix = `${kind.resource.storage?.prefix}${below}`;
  const startRevision = after === null ? 0 : after + 1;
  try {
    await watchObjects(
      { store, prefix, startRevision, selects: watch.selects, conversion: kind.conversion },
      { onStarted, onEvents },
      signal,
    );
  } finally {
    clearInterval(timer);
  }
}

/**
 * Sends the existing objects that match the selection as ADDED events.
 * @returns the revision at which the objects were read
 */
async function sendState(
  { kind, below, selection, frames, sink }: Watch,
  plan: Extract<WatchPlan, { kind: 'fromState' }>,
): Promise<number> {
  const { least } = plan;
  const list =
    least === null
      ? ({ kind: 'newest', limit: 0 } as const)
      : least === 0
        ? ({ kind: 'any', limit: 0 } as const)
        : ({ kind: 'notOlderThan', revision: least, limit: 0 } as const);
  const { items, revision } = await listSelected(kind, below, list, selection);
  for (const item of items)
    await sink(frames.event({ type: 'ADDED', bytes: item.bytes, revision: item.revision }));
  if (plan.marksEnd) await sink(frames.bookmark(revision, true));
  return revision;
}

function planOf(query: URLSearchParams): WatchPlan {
  const word = (name: string): string => query.get(name) ?? '';
  const truth = (name: string): '' | 'true' | 'false' => {
    if (!query.has(name)) return '';
    return readFlag(query, name) ? 'true' : 'false';
  };
  return planWatch({
    resourceVersion: word('resourceVersion'),
    resourceVersionMatch: word('resourceVersionMatch'),
    sendInitialEvents: truth('sendInitialEvents'),
    allowWatchBookmarks: truth('allowWatchBookmarks') === 'true',
  });
}

function readTimeout(text: string, random: number): number {
  if (text === '' || /^0+$/.test(text)) return minSeconds * (1 + random);
  if (/^\d{1,9}$/.test(text)) return Math.min(Number(text), 2_000_000);
  throw new ApiError(
    'BadRequest',
    `timeoutSeconds: Invalid value: ${JSON.stringify(text)}: not a whole number of seconds`,
  );
}
