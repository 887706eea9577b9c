/**
 * One timer for all checks that a thread makes once a second. Waking an idle thread costs more than most
 * checks do. A check runs in the asynchronous context of whoever has started the timer, so components
 * use it only through `repeat` and `pause`.
 */
import { threadState } from './host/thread-state.ts';
import { clearInterval, setInterval } from './host/time.ts';

export const secondMilliseconds = 1_000;

const shared = threadState(() => ({
  checks: new Set<{ readonly run: () => void }>(),
  timer: undefined as NodeJS.Timeout | undefined,
}));

/** The first call comes within a second. The returned function ends the calls. */
export function everySecond(run: () => void): () => void {
  const state = shared();
  const check = { run };
  state.checks.add(check);
  state.timer ??= setInterval(() => {
    for (const one of new Set(state.checks)) if (state.checks.has(one)) one.run();
  }, secondMilliseconds);
  return () => {
    state.checks.delete(check);
    if (state.checks.size > 0) return;
    clearInterval(state.timer);
    state.timer = undefined;
  };
}

/** Calls `run` once, with the timer that ends this many seconds. The first of them can be short. */
export function afterSeconds(seconds: number, run: () => void): () => void {
  let left = seconds;
  const stop = everySecond(() => {
    left -= 1;
    if (left > 0) return;
    stop();
    run();
  });
  return stop;
}
