/**
 * Sends a sign of life to systemd after each answer of the core thread, because a hung core means a hung
 * agent. On a slow machine, the answer may take longer than systemd's timeout, so a separate thread sends
 * additional signs of life. It does so only up to a time limit, which depends on the measured answer times.
 */
import type { Worker } from 'node:worker_threads';
import { clearInterval, monotonicNow, setInterval } from '../base/host/time.ts';
import type { Log } from '../base/logging/log.ts';
import { AnswerTimes } from '../peers/answer-times.ts';
import { startWorker } from './core/start-worker.ts';
import type { ServiceManager } from './systemd.ts';
import { minLimit } from './watchdog-limit.ts';
import type { WatchdogMessage } from './watchdog-thread.ts';

const agent = 'agent';

export class Watchdog {
  readonly #systemd: ServiceManager;
  readonly #watchdogMilliseconds: number;
  readonly #minLimitMilliseconds: number;
  readonly #answerTimes = new AnswerTimes();
  #thread: Worker | null = null;
  #timer: NodeJS.Timeout | undefined;
  #isAsking = false;

  /**
   * Create the watchdog before the agent does anything else, because the constructor measures the load time
   * as the time since the process started.
   */
  constructor(systemd: ServiceManager, log: Log) {
    this.#systemd = systemd;
    this.#watchdogMilliseconds = systemd.watchdogMilliseconds ?? 0;
    this.#minLimitMilliseconds = minLimit(monotonicNow(), this.#watchdogMilliseconds);
    if (this.#minLimitMilliseconds <= this.#watchdogMilliseconds) return;
    const seconds = Math.round(this.#minLimitMilliseconds / 1000);
    log.info(`This machine is slow, so the agent counts as hung only after ${seconds} s without an answer.`);
    this.#allow(this.#minLimitMilliseconds);
  }

  /**
   * Calls `ping` regularly from now on, and sends a sign of life after each answer.
   * @param ping resolves when the core has answered
   */
  watch(ping: () => Promise<void>): void {
    if (this.#systemd.watchdogMilliseconds === null) return;
    this.#timer = setInterval(() => void this.#ask(ping), this.#watchdogMilliseconds / 3);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#thread?.terminate();
  }

  async #ask(ping: () => Promise<void>): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const startedAt = monotonicNow();
    try {
      await ping();
      this.#answerTimes.answered(agent, monotonicNow() - startedAt);
      this.#systemd.alive();
      this.#allow(this.#answerTimes.limit(agent, this.#minLimitMilliseconds));
    } catch {
      // The core is being replaced, or has ended. If it has ended, the agent ends as well.
    }
    this.#isAsking = false;
  }

  /**
   * Sets how long the agent may be silent. The watchdog thread costs ten megabytes, so it runs only if this
   * limit is longer than systemd's timeout.
   */
  #allow(limitMilliseconds: number): void {
    const message: WatchdogMessage = { limitMilliseconds };
    if (limitMilliseconds <= this.#watchdogMilliseconds) {
      void this.#thread?.terminate();
      this.#thread = null;
    } else if (this.#thread === null) this.#thread = startWorker({ ...message }, [], 'watchdog-thread');
    else this.#thread.postMessage(message);
  }
}
