/** Asks several addresses of a cluster, without waiting for those of machines that are off. */
import { setTimeout as pause } from 'node:timers/promises';

/** The next address is asked after this time, or as soon as the previous attempt has ended. */
const headStartMilliseconds = 1_000;

/**
 * Returns the first good answer, and aborts the other attempts. Without a good answer, returns any answer.
 * Without any, rejects with an `AggregateError`.
 */
export async function firstAnswer<Answer>(
  attempts: readonly ((signal: AbortSignal) => Promise<Answer>)[],
  isGood: (answer: Answer) => boolean,
): Promise<Answer> {
  const done = new AbortController();
  const good = Promise.withResolvers<Answer>();
  const askAll = async (): Promise<Answer> => {
    const started: Promise<Answer>[] = [];
    for (const attempt of attempts) {
      if (done.signal.aborted) break;
      // Each attempt gets its own signal, because Node warns about a signal with many listeners.
      const asked = attempt(AbortSignal.any([done.signal])).then((answer) => {
        if (isGood(answer)) {
          good.resolve(answer);
          done.abort();
        }
        return answer;
      });
      started.push(asked);
      await Promise.race([asked.catch(() => {}), pause(headStartMilliseconds, undefined, { ref: false })]);
    }
    await Promise.allSettled(started);
    return await Promise.any(started);
  };
  return await Promise.race([good.promise, askAll()]);
}
