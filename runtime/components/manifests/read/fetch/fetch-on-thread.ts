/**
 * Fetches sources of manifests on a thread that ends after each fetch. So a large source does not block the
 * API, and its memory is freed. Only one thread runs at a time.
 */

import type { Worker } from 'node:worker_threads';
import { clearTimeout, setTimeout } from '../../../../base/host/time.ts';
import { messageOf } from '../../../../base/message-of.ts';
import { JobThread } from '../../../../base/threads/job-thread.ts';
import { Semaphore } from '../../../../kubernetes/node/pods/semaphore.ts';
import type * as fetching from './fetch-source.ts';
import type { FetchOutcome, FetchRequest, FetchSource } from './fetched.ts';

/** A fetch that takes longer than this is aborted, because the other sources wait for it. */
const limitMilliseconds = 600_000;
const tooSlow = 'Fetching has taken more than ten minutes: check the network, or make the source smaller.';

export function fetchOnThread(start: () => Worker): FetchSource {
  const turns = new Semaphore(1);
  return (request, signal) => {
    const outcome = turns.take(() => fetchOnce(start, request, signal));
    // If the caller stops this source, resolve at once instead of waiting for the fetches that are queued.
    return new Promise((resolve) => {
      const abandon = (): void => resolve({ kind: 'unchanged' });
      signal.addEventListener('abort', abandon, { once: true });
      void outcome.then(resolve).finally(() => signal.removeEventListener('abort', abandon));
    });
  };
}

/** Never rejects. */
async function fetchOnce(
  start: () => Worker,
  request: FetchRequest,
  signal: AbortSignal,
): Promise<FetchOutcome> {
  if (signal.aborted) return { kind: 'unchanged' };
  const thread = new JobThread<typeof fetching>({
    title: 'the thread that fetches manifests',
    start,
    restMilliseconds: null,
  });
  const end = (): void => void thread.close();
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    end();
  }, limitMilliseconds);
  signal.addEventListener('abort', end);
  try {
    return await thread.run('fetchSource', request);
  } catch (error) {
    return {
      kind: 'failed',
      problem: isLate ? tooSlow : `Fetching has failed, and is tried again: ${messageOf(error)}`,
    };
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', end);
    await thread.close();
  }
}
