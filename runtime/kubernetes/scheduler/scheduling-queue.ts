/**
 * The pods that wait for a node. Ready pods are ordered by priority, then by the time at which they became
 * ready. A pod that fits on no node gets a back-off pause. It becomes ready again once the pause is over and
 * the cluster has changed in a way that may let it fit. Pauses grow with each failure.
 * (pkg/scheduler/backend/queue)
 */

import { backoff } from '../../base/backoff.ts';
import type { Clock } from '../../base/clock.ts';
import type { ClusterChange } from './filters/filter.ts';

export type SchedulingQueue = ReturnType<typeof schedulingQueue>;

export interface SchedulingQueueOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Called when a pod becomes ready. */
  readonly onReady: () => void;
}

/** In milliseconds. A pod that waits for a change is often only a moment ahead of its node or its volume. */
const pauses = { forChange: { first: 100, max: 10_000 }, other: { first: 1_000, max: 10_000 } };
/** Try again after this time even without a change, because some changes are not noticed. */
const maxWaitMilliseconds = 300_000;

interface Entry {
  readonly key: string;
  readonly priority: number;
  readonly addedAtMilliseconds: number;
  failures: number;
  /** The end of the pause. */
  pausedUntilMilliseconds: number;
  /** The changes that the pod waits for. Empty if it waits only for the end of its pause. */
  helpedBy: ReadonlySet<ClusterChange>;
  callOff: () => void;
}

const nothing: ReadonlySet<ClusterChange> = new Set();

export function schedulingQueue({ clock, signal, onReady }: SchedulingQueueOptions) {
  const entries = new Map<string, Entry>();
  /** The keys of ready pods for each priority, in the order in which the pods became ready. */
  const ready = new Map<number, Set<string>>();
  const waiting = new Set<Entry>();
  const makeReady = (entry: Entry): void => {
    waiting.delete(entry);
    const keys = ready.get(entry.priority) ?? new Set<string>();
    ready.set(entry.priority, keys.add(entry.key));
    onReady();
  };
  const waitFor = (entry: Entry, milliseconds: number): void => {
    entry.callOff();
    if (signal.aborted) return;
    entry.callOff = clock.after(milliseconds, () => makeReady(entry));
  };
  const remove = (key: string): void => {
    const entry = entries.get(key);
    if (entry === undefined) return;
    entry.callOff();
    entries.delete(key);
    waiting.delete(entry);
    unready(entry);
  };
  const unready = ({ key, priority }: Entry): void => {
    const keys = ready.get(priority);
    keys?.delete(key);
    if (keys?.size === 0) ready.delete(priority);
  };
  signal.addEventListener('abort', () => {
    for (const { callOff } of waiting) callOff();
  });
  return {
    /** Makes a pod ready. Earlier failures no longer count. */
    add: (key: string, priority: number) => {
      remove(key);
      const entry = {
        key,
        priority,
        addedAtMilliseconds: clock.now(),
        failures: 0,
        pausedUntilMilliseconds: 0,
        helpedBy: nothing,
        callOff: () => {},
      };
      entries.set(key, entry);
      makeReady(entry);
    },
    remove,
    /** When a pod was added, and how often it has failed since then. */
    historyOf: (key: string): Readonly<Pick<Entry, 'addedAtMilliseconds' | 'failures'>> | undefined =>
      entries.get(key),
    /** The numbers of pods that are ready, that only pause, and that wait for a change. */
    sizes: () => {
      const backoff = [...waiting].filter(({ helpedBy }) => helpedBy === nothing).length;
      const active = [...ready.values()].reduce((sum, { size }) => sum + size, 0);
      return { active, backoff, unschedulable: waiting.size - backoff };
    },
    /** Takes the first ready pod. Call `retry`, `add` or `remove` for it later. Null if none is ready. */
    take: () => {
      if (ready.size === 0) return null;
      const [key] = ready.get(Math.max(...ready.keys())) as Set<string>;
      unready(entries.get(key as string) as Entry);
      return key as string;
    },
    /** @param helpedBy changes after which the pod may fit; null to try again after the pause in any case */
    retry: (key: string, helpedBy: ReadonlySet<ClusterChange> | null) => {
      const entry = entries.get(key);
      if (entry === undefined) return;
      const pause = backoff(entry.failures, helpedBy === null ? pauses.other : pauses.forChange);
      entry.failures += 1;
      entry.pausedUntilMilliseconds = clock.now() + pause;
      entry.helpedBy = helpedBy ?? nothing;
      waiting.add(entry);
      waitFor(entry, helpedBy === null ? pause : maxWaitMilliseconds);
    },
    wake: (change: ClusterChange) => {
      for (const entry of waiting) {
        if (!entry.helpedBy.has(change)) continue;
        entry.helpedBy = nothing;
        waitFor(entry, Math.max(0, entry.pausedUntilMilliseconds - clock.now()));
      }
    },
  };
}
