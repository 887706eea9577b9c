/** Limits the time for which a caller waits for a promise. */
import { clearTimeout, setTimeout } from './host/time.ts';

/** Resolves with null if `result` takes longer than `milliseconds`. */
export async function within<Result>(milliseconds: number, result: Promise<Result>): Promise<Result | null> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<null>((resolve) => {
    timer = setTimeout(() => resolve(null), milliseconds);
  });
  try {
    return await Promise.race([result, late]);
  } finally {
    clearTimeout(timer);
  }
}
