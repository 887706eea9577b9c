/** Repeats requests after failures that pass by themselves. */
import { setTimeout } from 'node:timers/promises';
import { codeOf, StatusError } from './http-error.ts';

const maxRetries = 3;
/** If a server asks for a longer pause, the failure is reported instead. */
const maxWaitMilliseconds = 30_000;

export async function withRetries<T>(attempt: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  for (let retries = 0; ; retries += 1) {
    try {
      return await attempt();
    } catch (error) {
      await pauseOrThrow(error, retries, signal);
    }
  }
}

/** Waits until the next attempt is due. Throws the error if another attempt would not help. */
export async function pauseOrThrow(error: unknown, retries: number, signal?: AbortSignal): Promise<void> {
  const wait = (error instanceof StatusError ? error.waitMilliseconds : null) ?? retries * 1000;
  if (retries >= maxRetries || wait > maxWaitMilliseconds || !isTemporary(error)) throw error;
  await setTimeout(wait, null, { signal });
}

function isTemporary(error: unknown): boolean {
  if (error instanceof StatusError)
    return error.status === 429 || (error.status >= 500 && error.status !== 511);
  return ['ECONNRESET', 'EPIPE', 'EAI_AGAIN'].includes(codeOf(error));
}
