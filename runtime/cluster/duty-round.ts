/**
 * Runs the leader's duties one after the other. If one fails, the others still run. The round ends early only
 * if the datastore cannot be written at the moment.
 */
import type { Log } from '../base/logging/log.ts';
import { messageOf } from '../base/message-of.ts';

export interface Duty {
  /** Completes the sentence "The leader cannot …" for the operator. */
  readonly name: string;
  readonly run: () => void | Promise<void>;
}

/**
 * Error codes of a write that is impossible for the moment, such as during an election. The next round
 * repeats the duty.
 */
const temporaryCodes: readonly unknown[] = ['notLeader', 'unavailable', 'unreachable', 'noSpace'];

export class DutyRound {
  readonly #duties: readonly Duty[];
  readonly #log: Log;
  readonly #failures = new Map<string, string>();
  #isClosed = false;

  constructor(duties: readonly Duty[], log: Log) {
    this.#duties = duties;
    this.#log = log;
  }

  async run(): Promise<void> {
    for (const { name, run } of this.#duties) {
      if (this.#isClosed) return;
      try {
        await run();
        this.#failures.delete(name);
      } catch (error) {
        if (this.#isClosed) return;
        if (isTemporary(error)) {
          this.#log.debug({ duty: name, reason: messageOf(error) }, 'the duty waits for the next round');
          return;
        }
        this.#fail(name, error);
      }
    }
  }

  /** Ends a running round. Its duty may then fail, because the datastore closes; that is not reported. */
  close(): void {
    this.#isClosed = true;
  }

  /** Sentences for `status` about the duties that failed when they last ran. */
  get problems(): readonly string[] {
    return [...this.#failures].map(([name, message]) => `The leader cannot ${name}: ${message}`);
  }

  /** Forgets all failures. `LeaderDuties` calls this when the node does not lead. */
  clear(): void {
    this.#failures.clear();
  }

  /** Logs a repeated failure only once, because there are several rounds in a second. */
  #fail(name: string, error: unknown): void {
    const message = messageOf(error);
    if (this.#failures.get(name) === message) return;
    this.#failures.set(name, message);
    this.#log.warn({ duty: name, error }, `the leader cannot ${name}; it does its other duties`);
  }
}

function isTemporary(error: unknown): boolean {
  return error instanceof Error && 'code' in error && temporaryCodes.includes(error.code);
}
