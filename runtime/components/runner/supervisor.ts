/** Keeps one component running while it is enabled. A run has stopped before the next one starts. */

import { once, setMaxListeners } from 'node:events';
import { backoff } from '../../base/backoff.ts';
import { pause } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { headed, problemOf } from '../../base/problems/problem.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import type { Component, NodeServices, RunningComponent, StopReason } from '../component.ts';
import { FaultScope } from './fault-scope.ts';
import { Latest } from './latest.ts';

/** One run of a component, from its start until `signal` aborts. */
export interface Run {
  readonly signal: AbortSignal;
  readonly scope: FaultScope;
  readonly restart: () => void;
}

export interface SupervisorOptions extends Pick<NodeServices, 'config' | 'clock' | 'log'> {
  readonly component: Component;
  readonly start: (run: Run) => Promise<RunningComponent>;
  /** Resolves when the run no longer holds a lease. */
  readonly standForLeader: (run: Run, running: RunningComponent) => Promise<void>;
}

/** The pause before a restart doubles with each failure, up to the limit. */
const firstPauseMilliseconds = 1_000;
const maxPauseMilliseconds = 60_000;
/** Failures are reported, and lengthen the pause, until the component has had none for this long. */
const rememberedMilliseconds = 600_000;
/** A component counts as well again when it has run this long after a failure. */
const provenMilliseconds = 20_000;
/** A component that takes longer to stop is abandoned. Pods need most of this time at a shutdown. */
const maxStopMilliseconds = 25_000;
/** Without a quorum, the release of a lease hangs. The lease then expires. */
const maxReleaseMilliseconds = 2_000;

export class Supervisor {
  readonly component: Component;
  readonly current = new Latest<Run & { readonly running: RunningComponent }>();
  readonly #options: SupervisorOptions;
  /** Ends the present run, or the pause after it. */
  #end = (): void => {};
  #loop: Promise<void> | null = null;
  #isClosed = false;
  /** When the first start after the last failure succeeded. */
  #runsSince = Infinity;
  #failures: { readonly count: number; readonly message: string; readonly atMilliseconds: number } | null =
    null;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.component = options.component;
  }

  /** Whether this node is a witness, and leaves the component to the others. */
  get isLeftToOthers(): boolean {
    return isLeftToOthers(this.#options.config(), this.component);
  }

  get isEnabled(): boolean {
    return !this.#isClosed && isEnabledBy(this.#options.config(), this.component);
  }

  get hasStopped(): boolean {
    return this.#loop === null;
  }

  /** Whether the last failure is so recent that the next restart may still fail too. */
  get isFailing(): boolean {
    const { atMilliseconds = Number.NEGATIVE_INFINITY } = this.#failures ?? {};
    return this.#options.clock.now() - atMilliseconds < 1.25 * maxPauseMilliseconds;
  }

  /** Starts or stops the component, as the configuration requires. */
  update(): void {
    if (!this.isEnabled) return void this.#end();
    this.#loop ??= this.#keepRunning();
  }

  /** Returns a full sentence about recent failures; null if there were none. */
  failure(): string | null {
    const count = this.#recentFailures();
    if (count === 0) return null;
    return `The component "${this.component.name}" has failed ${count === 1 ? 'once' : `${count} times`} on this node, and is restarted each time: ${this.#failures?.message}. If this continues, report it with the file from: trivet support-bundle`;
  }

  problem(): Problem | null {
    const text = this.failure();
    if (text === null) return null;
    const { name, isEnabled } = this.component;
    const subject = `${isEnabled ? 'Addon' : 'Component'} ${name}`;
    const isWell = this.#options.clock.now() - this.#runsSince >= provenMilliseconds;
    // Both codes share a key, so that they are one alert.
    const fields = { ...headed(text), key: `ComponentFailing/${subject}` };
    return problemOf(isWell ? 'ComponentRestarted' : 'ComponentFailing', subject, fields);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#end();
    await this.#loop;
  }

  async #keepRunning(): Promise<void> {
    while (this.isEnabled) {
      const before = this.#failures;
      await this.#runOnce();
      if (this.#failures === before || !this.isEnabled) continue;
      const pausing = new AbortController();
      this.#end = () => pausing.abort();
      const milliseconds = backoff(this.#recentFailures() - 1, {
        first: firstPauseMilliseconds,
        max: maxPauseMilliseconds,
      });
      await pause(this.#options.clock, milliseconds, pausing.signal);
    }
    this.#failures = null;
    this.#loop = null;
  }

  async #runOnce(): Promise<void> {
    const { start, standForLeader, clock, log } = this.#options;
    const ending = new AbortController();
    const { signal } = ending;
    setMaxListeners(0, signal);
    const aborted = once(signal, 'abort');
    const scope: FaultScope = new FaultScope((error) => {
      if (error === signal.reason && signal.aborted) return;
      log.error({ component: this.component.name, error: stackOf(error) }, 'a component has failed');
      if (!signal.aborted) this.#remember(error);
      restart();
    });
    const restart = (): void => scope.run(() => ending.abort());
    this.#end = restart;
    const run = { signal, scope, restart };
    const live = async (): Promise<void> => {
      const running = await start(run);
      this.current.set({ ...run, running });
      if (!signal.aborted) this.#runsSince = Math.min(this.#runsSince, clock.now());
      const led = standForLeader(run, running);
      await aborted;
      const released = Promise.race([led, pause(clock, maxReleaseMilliseconds, stopped.signal)]);
      await Promise.all([running.stop?.(this.#stopReason()), released]);
    };
    const stopped = new AbortController();
    void scope
      .run(live)
      .catch((error: unknown) => scope.fail(error))
      .finally(() => stopped.abort());
    await aborted;
    await pause(clock, maxStopMilliseconds, stopped.signal);
  }

  #stopReason(): StopReason {
    if (this.#isClosed) return 'shutdown';
    return this.isEnabled ? 'restart' : 'disabled';
  }

  #remember(error: unknown): void {
    const message = messageOf(error)
      .replace(/\p{Cc}+/gu, ' ')
      .slice(0, 300)
      .replace(/\.$/, '');
    this.#runsSince = Infinity;
    this.#failures = {
      count: this.#recentFailures() + 1,
      message,
      atMilliseconds: this.#options.clock.now(),
    };
  }

  #recentFailures(): number {
    const { count = 0, atMilliseconds = 0 } = this.#failures ?? {};
    return this.#options.clock.now() - atMilliseconds < rememberedMilliseconds ? count : 0;
  }
}

function stackOf(error: unknown): string {
  return (error instanceof Error && error.stack) || String(error);
}

export function isEnabledBy(config: LiveConfig, component: Component): boolean {
  return !isLeftToOthers(config, component) && (component.isEnabled?.(config) ?? true);
}

function isLeftToOthers({ node }: LiveConfig, component: Component): boolean {
  const { isEnabled, runsOnWitness = isEnabled === undefined } = component;
  return !runsOnWitness && node.witness === true;
}
