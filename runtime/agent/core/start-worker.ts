/**
 * Starts the agent's worker threads. In a checkout, they run from source files. In the executable, they run
 * from bundles.
 */

import path from 'node:path';
import { getHeapStatistics } from 'node:v8';
import type { MessagePort } from 'node:worker_threads';
import { Worker } from '../../base/host/threads.ts';
import { isPackaged } from '../../base/version.ts';

/** The entry points of worker threads. Each has its own bundle (`image/builder/binary/bundle.ts`). */
const sources = { 'core-thread': './core-thread.ts', 'watchdog-thread': '../watchdog-thread.ts' } as const;

/** The core gets as much room for young objects as the main thread. The others' speed matters less. */
const youngMebibytes = { core: 24, others: 3 };

/**
 * Starts a worker thread. For `core-thread.ts`, `workerData.role` selects its work. In the executable, the
 * bundles are in the same directory as the main bundle. They are started by path, because the packager pkg
 * does not accept a URL.
 */
export function startWorker(
  workerData: Record<string, unknown>,
  transferList: readonly MessagePort[] = [],
  name: keyof typeof sources = 'core-thread',
): Worker {
  const options = {
    workerData,
    transferList: [...transferList],
    resourceLimits: {
      maxYoungGenerationSizeMb: workerData.role === 'core' ? youngMebibytes.core : youngMebibytes.others,
      // Pass on the limit of trivet.service.
      maxOldGenerationSizeMb: getHeapStatistics().heap_size_limit / 2 ** 20 - youngMebibytes.core,
    },
  };
  if (!isPackaged) return new Worker(new URL(sources[name], import.meta.url), options);
  return new Worker(path.join(import.meta.dirname, `${name}.cjs`), options);
}
