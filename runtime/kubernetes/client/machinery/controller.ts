/**
 * The loop of every controller: observe, plan, act. Events only put keys on the queue. `observe` reads the
 * objects when a worker takes the key from the queue. Failed work is logged and tried again, and does not
 * stop the controller.
 */

import type { Log } from '../../../base/logging/log.ts';
import { repeat } from '../../../base/repeat.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import { hasReason, isNamespaceTerminating } from '../answers.ts';
import type { ApiClient } from '../api-client.ts';
import type { ControllerContext } from '../controller-context.ts';
import { keyOf } from '../object-ref.ts';
import { perform, type Write } from '../writes.ts';
import type { Informer } from './informer.ts';
import { openWorkQueue, type WorkQueue } from './work-queue.ts';

export interface Source {
  readonly informer: Informer;
  /** Returns the keys to check when an object changes. Called with the old object and with the new one. */
  readonly keysOf: (object: ApiObject) => readonly string[];
}

export interface Controller<Observed, Action> {
  readonly name: string;
  /** A plain informer stands for the keys of its own objects. */
  readonly sources?: readonly (Informer | Source)[];
  /** Other informers that `observe` reads. The controller starts after they have synced. */
  readonly reads?: readonly Informer[];
  /** How many keys are worked on at a time. Default: 2. */
  readonly workers?: number;
  /**
   * Whether the informers show everything that this controller wrote for the key. If not, the key waits,
   * because a plan from outdated objects would repeat the writes. Default: always true.
   */
  readonly isCurrent?: (key: string) => boolean;
  /** Collects the facts about a key. */
  readonly observe: (key: string) => Observed | Promise<Observed>;
  /** Pure. */
  readonly plan: (observed: Observed) => readonly Action[];
  /** Called for one action after the other. If it rejects, the remaining actions are skipped. */
  readonly act: (action: Action, key: string) => Promise<unknown>;
  /** Milliseconds until the key is checked again even without a change; null for never. */
  readonly againAfter?: (observed: Observed) => number | null;
  /** Keys that are checked at the start and then at this interval, even without a change. */
  readonly regularly?: { readonly keys: () => readonly string[]; readonly everyMilliseconds: number };
}

/** A key that waits for the informers is checked again after this time, or at the next event. */
const lateMilliseconds = 50;
/** A key that waits for a date is checked at least this often, because a timer misses steps of the clock. */
const maxWaitMilliseconds = 3_600_000;

export type ControllerDependencies = Pick<ControllerContext, 'clock' | 'log' | 'signal' | 'meterOf'>;

/** A controller whose plan consists of writes. */
export type Writer<Observed> = Omit<Controller<Observed, Write>, 'act'>;

/** Runs a controller that sends its writes through `client`. */
export function runWriter<Observed>(
  context: ControllerDependencies,
  client: ApiClient,
  writer: Writer<Observed>,
): WorkQueue {
  return runController({ ...writer, act: (write) => perform(client, write) }, context);
}

export function runController<Observed, Action>(
  controller: Controller<Observed, Action>,
  { clock, log, signal, meterOf }: ControllerDependencies,
): WorkQueue {
  const { name, reads = [], workers = 2, observe, plan, act, againAfter, regularly } = controller;
  const { isCurrent = () => true } = controller;
  const sources = (controller.sources ?? []).map(sourceOf);
  const informers = [...sources.map(({ informer }) => informer), ...reads];
  const ready = Promise.all(informers.map(({ synced }) => synced));
  const work = async (key: string): Promise<void> => {
    if (!isCurrent(key)) return queue.addAfter(key, lateMilliseconds);
    const observed = await observe(key);
    for (const action of plan(observed)) {
      if (signal.aborted) return;
      await act(action, key);
    }
    const milliseconds = againAfter?.(observed) ?? null;
    if (milliseconds !== null) queue.addAfter(key, Math.min(milliseconds, maxWaitMilliseconds));
  };
  const onFailure = (key: string, error: unknown, retryInMilliseconds: number): void =>
    logFailure(log, name, key, error, retryInMilliseconds);
  // The workers start only after all informers have synced, so that no decision is made from incomplete data.
  const queue = openWorkQueue({
    clock,
    workers,
    onFailure,
    signal,
    meter: meterOf?.(name),
    work: (key) => ready.then(() => work(key)).catch(ignoreTerminating),
  });
  for (const { informer, keysOf } of sources) {
    informer.listen(({ old, next }) => {
      for (const object of [old, next])
        for (const key of object === null ? [] : keysOf(object)) queue.add(key);
    });
  }
  if (regularly !== undefined)
    void repeat({ clock, signal, everyMilliseconds: regularly.everyMilliseconds }, () => {
      for (const key of regularly.keys()) queue.add(key);
    });
  return queue;
}

function sourceOf(given: Informer | Source): Source {
  return 'keysOf' in given ? given : { informer: given, keysOf: (object) => [keyOf(object)] };
}

/** A namespace that is being deleted refuses new objects until it is gone, so a retry is useless. */
function ignoreTerminating(error: unknown): void {
  if (!isNamespaceTerminating(error)) throw error;
}

/** Conflicts, missing objects and a server without a quorum are normal, so they deserve no warning. */
export function isUsualFailure(error: unknown): boolean {
  return hasReason(error, 'Conflict', 'NotFound', 'ServiceUnavailable');
}

function logFailure(log: Log, controller: string, key: string, error: unknown, retryInMs: number): void {
  const fields = { controller, key, retryInMs: Math.round(retryInMs), error: describe(error) };
  if (isUsualFailure(error)) log.debug(fields, 'a controller tries again');
  else log.warn(fields, 'a controller could not do its work, and tries again');
}

/**
 * Returns the text of an error for the log. An `ApiError` explains itself. Any other error is a bug, so the
 * log needs its stack.
 */
function describe(error: unknown): string {
  if (error instanceof ApiError) return `${error.reason}: ${error.message}`;
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
