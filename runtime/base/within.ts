/** Limits the time for which a caller waits for a promise. The work goes on after the limit. */
import { type MonotonicClock, realClock } from './clock.ts';

/** Resolves with null if `result` takes longer than `milliseconds`. */
export async function within<Result>(
  milliseconds: number,
  result: Promise<Result>,
  clock: Pick<MonotonicClock, 'after'> = realClock,
): Promise<Result | null> {
  const late = Promise.withResolvers<null>();
  const callOff = clock.after(milliseconds, () => late.resolve(null));
  try {
    return await Promise.race([result, late.promise]);
  } finally {
    callOff();
  }
}

/** Rejects with the error of `whyLate` if `result` takes longer than `milliseconds`. */
export function withTimeLimit<Result>(
  clock: MonotonicClock,
  milliseconds: number,
  result: Promise<Result>,
  whyLate: () => Error,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const callOff = clock.after(milliseconds, () => reject(whyLate()));
    result.then(resolve, reject).finally(callOff);
  });
}
