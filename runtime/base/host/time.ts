/** The host's clocks and timers. The globals are looked up at each call, so that tests can mock them. */
export { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';

/** Milliseconds since 1970 on this machine's clock, which can be wrong, and can jump. */
export const dateNow = (): number => Date.now();

/** Milliseconds since the start of this process. */
export const monotonicNow = (): number => performance.now();

type StartTimer = <Values extends unknown[]>(
  run: (...values: Values) => void,
  milliseconds: number,
  ...values: Values | []
) => NodeJS.Timeout;

export const setTimeout: StartTimer = (run, milliseconds, ...values) =>
  globalThis.setTimeout(run as (...values: unknown[]) => void, milliseconds, ...values);

export const setInterval = (run: () => void, milliseconds: number): NodeJS.Timeout =>
  globalThis.setInterval(run, milliseconds);

export const setImmediate = (run: (value?: undefined) => void): NodeJS.Immediate =>
  globalThis.setImmediate(run);

export const clearTimeout: typeof globalThis.clearTimeout = (timer) => globalThis.clearTimeout(timer);

export const clearInterval: typeof globalThis.clearInterval = (timer) => globalThis.clearInterval(timer);

export const clearImmediate: typeof globalThis.clearImmediate = (timer) => globalThis.clearImmediate(timer);

/** A signal that aborts with a `TimeoutError` after this time. */
export const timeoutSignal = (milliseconds: number): AbortSignal => AbortSignal.timeout(milliseconds);
