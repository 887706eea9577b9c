/**
 * A queue of keys for which `work` must be called. A key is on the queue only once, and is never worked on
 * twice at the same time. If a key is added while its work is running, `work` is called for it again
 * afterwards. A failed key is retried later. (k8s.io/client-go/util/workqueue)
 */

import type { Clock } from '../../../base/clock.ts';
import type { QueueMeter } from '../../apiserver/metrics/queue-metrics.ts';
import { retryDelays } from './retry-delays.ts';

export interface WorkQueue {
  readonly add: (key: string) => void;
  /** If a key is added with several delays, the earliest counts. */
  readonly addAfter: (key: string, milliseconds: number) => void;
  /** The number of keys that wait for a worker or are being worked on. Delayed keys do not count. */
  readonly pending: () => number;
}

export interface WorkQueueOptions {
  readonly clock: Clock;
  /** How many keys are worked on at the same time. */
  readonly workers: number;
  /** A rejection counts as a failure of the key. */
  readonly work: (key: string) => Promise<void>;
  readonly onFailure: (key: string, error: unknown, retryInMilliseconds: number) => void;
  /** The longest delay before a failed key is retried. Default: 1000 s. */
  readonly maxRetryMilliseconds?: number;
  /** No work starts after this signal aborts. */
  readonly signal: AbortSignal;
  readonly meter?: QueueMeter | undefined;
}

export function openWorkQueue(options: WorkQueueOptions): WorkQueue {
  const { clock, workers, work, onFailure, signal, meter } = options;
  /** The waiting keys, each with the time at which it was added. */
  const waiting = new Map<string, number>();
  const working = new Set<string>();
  /** Keys that were added while they were being worked on. */
  const again = new Set<string>();
  const delays = retryDelays(options.maxRetryMilliseconds);
  const delayed = delayedKeys(clock, signal, (key) => add(key));
  const add = (key: string): void => {
    if (signal.aborted) return;
    if (working.has(key)) again.add(key);
    else enqueue(key);
    pump();
  };
  const enqueue = (key: string): void => {
    if (waiting.has(key)) return;
    waiting.set(key, clock.now());
    meter?.added();
    meter?.depth(waiting.size);
  };
  const pump = (): void => {
    for (const [key, sinceMilliseconds] of waiting) {
      if (working.size >= workers || signal.aborted) return;
      waiting.delete(key);
      working.add(key);
      meter?.depth(waiting.size);
      meter?.began((clock.now() - sinceMilliseconds) / 1000);
      void run(key);
    }
  };
  const run = async (key: string): Promise<void> => {
    const beganMilliseconds = clock.now();
    try {
      await work(key);
      delays.forget(key);
    } catch (error) {
      meter?.failed();
      const milliseconds = delays.next(key, clock.now());
      if (!signal.aborted) onFailure(key, error, milliseconds);
      delayed.add(key, milliseconds);
    }
    meter?.ended((clock.now() - beganMilliseconds) / 1000);
    working.delete(key);
    if (again.delete(key)) enqueue(key);
    pump();
  };
  return { add, addAfter: delayed.add, pending: () => waiting.size + working.size };
}

/** Keeps one timer for each delayed key, so there are never more timers than keys. */
function delayedKeys(clock: Clock, signal: AbortSignal, onDue: (key: string) => void) {
  const timers = new Map<string, { readonly dueMilliseconds: number; readonly callOff: () => void }>();
  signal.addEventListener('abort', () => {
    for (const { callOff } of timers.values()) callOff();
    timers.clear();
  });
  return {
    add: (key: string, milliseconds: number): void => {
      const dueMilliseconds = clock.now() + milliseconds;
      const known = timers.get(key);
      if (signal.aborted || (known !== undefined && known.dueMilliseconds <= dueMilliseconds)) return;
      known?.callOff();
      const callOff = clock.after(milliseconds, () => {
        timers.delete(key);
        onDue(key);
      });
      timers.set(key, { dueMilliseconds, callOff });
    },
  };
}
