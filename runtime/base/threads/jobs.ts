/** Runs jobs inside a worker thread. The other side is `job-thread.ts`. */
import type { MessagePort } from 'node:worker_threads';
import { messageOf } from '../message-of.ts';

/** The functions that a worker offers, by name. Parameters and results are cloned. */
// biome-ignore lint/suspicious/noExplicitAny: any function at all, each with parameters of its own.
export type Jobs = Readonly<Record<string, (...parameters: any[]) => unknown>>;

export interface JobRequest {
  readonly id: number;
  readonly name: string;
  readonly parameters: readonly unknown[];
}

export type JobOutcome = { readonly id: number } & (
  | { readonly result: unknown }
  | { readonly error: string }
);

/**
 * Runs jobs one after the other. Call it once in the worker. Each job calls `load` to get the functions, so
 * nothing is loaded before the first job.
 */
export function runJobs(port: MessagePort, load: () => Jobs | Promise<Jobs>): void {
  let last: Promise<void> = Promise.resolve();
  port.on('message', (request: JobRequest) => {
    last = last.then(async () => port.postMessage(await perform(request, load)));
  });
}

async function perform(
  { id, name, parameters }: JobRequest,
  load: () => Jobs | Promise<Jobs>,
): Promise<JobOutcome> {
  try {
    const job = (await load())[name];
    if (job === undefined) throw new Error(`This thread has no job "${name}".`);
    return { id, result: await job(...parameters) };
  } catch (error) {
    return { id, error: messageOf(error) };
  }
}
