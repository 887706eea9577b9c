// Preloaded into every thread of a program. Adds the seconds in two files to its clocks (see `calendar.ts`),
// and fires the timers that such a step has made due.
const { readFileSync } = require('node:fs');

const RealDate = Date;
const realNow = performance.now.bind(performance);
const rereadMilliseconds = 100;

/**
 * Returns a function that gives the file's number in milliseconds, or 0 without a file. It also reads the
 * file after a step of libfaketime's date. Otherwise, a program could add that step to the new date again.
 */
function follow(file) {
  let [readAt, milliseconds] = [Number.NEGATIVE_INFINITY, 0];
  return () => {
    if (file && Math.abs(RealDate.now() - readAt) > rereadMilliseconds)
      [readAt, milliseconds] = [RealDate.now(), Number(readFileSync(file, 'utf8')) * 1000];
    return milliseconds;
  };
}

const { TRIVET_TEST_WALL_FILE: wallFile, TRIVET_TEST_RUNNING_FILE: runningFile } = process.env;
const runningShift = follow(runningFile);
const wallShift = wallFile === runningFile ? runningShift : follow(wallFile);

globalThis.Date = class SteppedDate extends RealDate {
  constructor(...parts) {
    if (parts.length === 0) super(SteppedDate.now());
    else super(...parts);
  }

  static now() {
    return RealDate.now() + wallShift();
  }

  static [Symbol.hasInstance](value) {
    return value instanceof RealDate;
  }
};
performance.now = () => realNow() + runningShift();

/** Shorter timers fire soon by themselves. */
const longMilliseconds = 15_000;
/** After a step, the members need this long to agree on the new time. */
const settleMilliseconds = 4_000;
const realSetTimeout = setTimeout;
const longTimers = new Map();
let knownShift = runningShift();

globalThis.setTimeout = (run, milliseconds, ...values) => {
  const timer = realSetTimeout(run, milliseconds, ...values);
  if (milliseconds >= longMilliseconds)
    longTimers.set(timer, { due: performance.now() + milliseconds, fire: () => run(...values) });
  return timer;
};

function fireEarly(timers) {
  for (const [timer, { due, fire }] of timers) {
    if (timer._destroyed || due > performance.now()) continue;
    clearTimeout(timer);
    fire();
  }
}

setInterval(() => {
  // Node.js marks the timers that have fired or were cleared.
  for (const timer of longTimers.keys()) if (timer._destroyed) longTimers.delete(timer);
  if (runningShift() === knownShift) return;
  knownShift = runningShift();
  realSetTimeout(fireEarly, settleMilliseconds, [...longTimers]).unref();
}, rereadMilliseconds).unref();
