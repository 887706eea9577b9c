/** A worker for tests. Its jobs show how the worker behaves. */
import { parentPort, threadId } from 'node:worker_threads';
import { runJobs } from '../jobs.ts';

let done = 0;

export const jobs = {
  /** Resolves after this time, with the worker's thread id and the number of its finished `wait` jobs. */
  async wait(milliseconds: number): Promise<{ readonly threadId: number; readonly done: number }> {
    await new Promise((resolve) => setTimeout(resolve, milliseconds));
    done += 1;
    return { threadId, done };
  },
  fail(message: string): never {
    throw new Error(message);
  },
  die(): never {
    process.exit(3);
  },
};

if (parentPort !== null) runJobs(parentPort, () => jobs);
