/**
 * A client that sends numbered requests to the machines in turn. It repeats a failed request once, as a load
 * balancer would: at the machine that answered last, apart from the one that has failed.
 */
export interface ClientResult {
  /** The numbers of the requests that succeeded, at the first or the second attempt. */
  readonly acknowledged: readonly number[];
  /** How many requests needed a second attempt. */
  readonly repeated: number;
  /** For each request that failed twice: its time since the start, and the machines. */
  readonly failures: readonly string[];
}

/** Sends a request to the machine with this index. Resolves with false, or rejects, if it fails. */
export type Attempt = (machine: number, request: number) => Promise<boolean>;

export class RetryingClient {
  readonly #attempt: Attempt;
  /** The indexes of the machines. The machine that answered last comes first. */
  #machines: readonly number[];
  readonly #running = new Set<Promise<void>>();
  readonly #timer: NodeJS.Timeout;
  readonly #startedAtMilliseconds = performance.now();
  readonly #result = { acknowledged: [] as number[], repeated: 0, failures: [] as string[] };

  /** Sends requests from now on, until `stop` is called. */
  constructor(machineCount: number, pauseMilliseconds: number, attempt: Attempt) {
    this.#attempt = attempt;
    this.#machines = Array.from({ length: machineCount }, (_, index) => index);
    let number = 0;
    this.#timer = setInterval(() => {
      number += 1;
      const request = this.#send(number % machineCount, number).finally(() => this.#running.delete(request));
      this.#running.add(request);
    }, pauseMilliseconds);
  }

  /** Resolves when the last request has ended. */
  async stop(): Promise<ClientResult> {
    clearInterval(this.#timer);
    await Promise.all(this.#running);
    return this.#result;
  }

  async #send(first: number, number: number): Promise<void> {
    if (await this.#try(first, number)) return;
    this.#result.repeated += 1;
    const second = this.#machines.find((machine) => machine !== first) ?? first;
    const seconds = Math.round((performance.now() - this.#startedAtMilliseconds) / 1_000);
    if (!(await this.#try(second, number)))
      this.#result.failures.push(`${seconds} s: n${first + 1} and n${second + 1}`);
  }

  async #try(machine: number, number: number): Promise<boolean> {
    if (!(await this.#attempt(machine, number).catch(() => false))) return false;
    this.#result.acknowledged.push(number);
    this.#machines = [machine, ...this.#machines.filter((other) => other !== machine)];
    return true;
  }
}
