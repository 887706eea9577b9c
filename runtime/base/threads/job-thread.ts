/**
 * Runs jobs in a worker thread. The worker is started for the first job, and ended after an idle time. The
 * code in the worker is `jobs.ts`.
 */
import type { Worker } from 'node:worker_threads';
import { clearTimeout, setTimeout } from '../host/time.ts';
import type { JobOutcome, JobRequest, Jobs } from './jobs.ts';

export interface JobThreadOptions {
  /** The thread's name in messages, for example "the storage thread". */
  readonly title: string;
  readonly start: () => Worker;
  /** The worker is ended after this idle time; null: never. */
  readonly restMilliseconds: number | null;
}

interface Waiting {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** A running worker and its unfinished jobs. */
interface Running {
  readonly worker: Worker;
  readonly waiting: Map<number, Waiting>;
}

export class JobThread<Known extends Jobs> {
  readonly #options: JobThreadOptions;
  #running: Running | null = null;
  #rest: NodeJS.Timeout | undefined;
  #lastId = 0;
  #closed = false;

  constructor(options: JobThreadOptions) {
    this.#options = options;
  }

  /**
   * Runs a job after the jobs that are already queued. Rejects with the job's error, or if the worker ends.
   */
  async run<Name extends keyof Known & string>(
    name: Name,
    ...parameters: Parameters<Known[Name]>
  ): Promise<Awaited<ReturnType<Known[Name]>>> {
    if (this.#closed) throw new Error(`${this.#options.title} was ended`);
    clearTimeout(this.#rest);
    const { worker, waiting } = this.#started();
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise<Awaited<ReturnType<Known[Name]>>>((resolve, reject) => {
      // The cast is safe, because the worker returns the result of the function `name`.
      waiting.set(id, { resolve: resolve as Waiting['resolve'], reject });
      worker.postMessage({ id, name, parameters } satisfies JobRequest);
    });
  }

  /** Ends the worker. Unfinished jobs are rejected. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#end();
  }

  #started(): Running {
    if (this.#running !== null) return this.#running;
    const running: Running = { worker: this.#options.start(), waiting: new Map() };
    const { worker, waiting } = running;
    worker.on('message', (outcome: JobOutcome) => {
      settle(waiting, outcome);
      if (waiting.size === 0 && this.#running === running) this.#beginRest();
    });
    worker.on('error', (error: Error) => this.#lost(running, error));
    worker.on('exit', () => this.#lost(running, new Error(`${this.#options.title} ended`)));
    this.#running = running;
    return running;
  }

  /**
   * Ends the worker after the idle time. The worker does not end itself, because a job that was just sent to
   * it would be lost.
   */
  #beginRest(): void {
    const { restMilliseconds } = this.#options;
    if (restMilliseconds === null) return;
    clearTimeout(this.#rest);
    this.#rest = setTimeout(() => void this.#end(), restMilliseconds);
    this.#rest.unref();
  }

  async #end(): Promise<void> {
    clearTimeout(this.#rest);
    const running = this.#running;
    this.#running = null;
    await running?.worker.terminate();
  }

  /** Rejects the worker's unfinished jobs. The next job starts another worker. */
  #lost(running: Running, error: Error): void {
    if (this.#running === running) this.#running = null;
    for (const { reject } of running.waiting.values()) reject(error);
    running.waiting.clear();
  }
}

function settle(waiting: Map<number, Waiting>, outcome: JobOutcome): void {
  const asked = waiting.get(outcome.id);
  waiting.delete(outcome.id);
  if ('error' in outcome) asked?.reject(new Error(outcome.error));
  else asked?.resolve(outcome.result);
}
