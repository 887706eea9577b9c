/**
 * The current election timeout of a replica, adapted to its disk, machine and network (see
 * `election-timing.ts`).
 */
import type { Message } from '../raft/types.ts';
import type { StoreClock } from './clock.ts';
import { decideElectionTicks } from './election-timing.ts';
import { TimingSamples } from './timing-samples.ts';

export interface AdaptiveTimingOptions {
  readonly clock: StoreClock;
  readonly heartbeatMilliseconds: number;
  /** The configured election timeout, which is also the minimum. */
  readonly electionMilliseconds: number;
  /** How long recent writes to the log took until they were durable. */
  readonly syncMilliseconds: () => readonly number[];
}

const decisionMilliseconds = 1_000;

export class AdaptiveTiming {
  readonly #options: AdaptiveTimingOptions;
  readonly #samples: TimingSamples;
  #electionTicks: number;
  #ticksUntilDecision = 0;

  constructor(options: AdaptiveTimingOptions) {
    this.#options = options;
    this.#samples = new TimingSamples(options.clock, this.tickMilliseconds);
    this.#electionTicks = Math.max(2, Math.round(options.electionMilliseconds / this.tickMilliseconds));
  }

  /**
   * Length of one tick of the Raft core. It equals the interval between heartbeats, because shorter ticks
   * would wake an idle machine more often. Such long ticks do not cause split votes, because the ticks of
   * different nodes do not start together. Two nodes that draw the same random number of ticks therefore
   * still time out at different moments.
   */
  get tickMilliseconds(): number {
    return this.#options.heartbeatMilliseconds;
  }

  /** The current election timeout in ticks, without the random part that Raft adds. */
  get electionTicks(): number {
    return this.#electionTicks;
  }

  /** Counts a tick. Once a second this also recalculates the election timeout. */
  ticked(): void {
    this.#samples.ticked();
    if (this.#ticksUntilDecision-- > 0) return;
    this.#ticksUntilDecision = Math.ceil(decisionMilliseconds / this.tickMilliseconds);
    this.#electionTicks = decideElectionTicks({
      presentTicks: this.#electionTicks,
      tickMilliseconds: this.tickMilliseconds,
      configuredMilliseconds: this.#options.electionMilliseconds,
      syncMilliseconds: this.#options.syncMilliseconds(),
      lateMilliseconds: this.#samples.lateMilliseconds,
      roundTripMilliseconds: this.#samples.roundTripMilliseconds,
    });
  }

  sent(message: Message): void {
    this.#samples.sent(message, this.#patienceMilliseconds());
  }

  received(message: Message): void {
    this.#samples.received(message, this.#patienceMilliseconds());
  }

  /** Answers that take longer than this are not measured, because the other node was probably offline. */
  #patienceMilliseconds(): number {
    return 2 * this.#electionTicks * this.tickMilliseconds;
  }
}
