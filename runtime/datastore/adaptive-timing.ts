/**
 * The current election timeout of a replica, adapted to its disk, machine and network (see
 * `election-timing.ts`).
 */
import type { Message, NodeId } from '../raft/types.ts';
import type { StoreClock } from './clock.ts';
import { decideElectionTicks } from './election-timing.ts';

export interface AdaptiveTimingOptions {
  readonly clock: StoreClock;
  readonly heartbeatMilliseconds: number;
  /** The configured election timeout, which is also the minimum. */
  readonly electionMilliseconds: number;
  /** How long recent writes to the log took until they were durable. */
  readonly syncMilliseconds: () => readonly number[];
}

const decisionMilliseconds = 1_000;

const samplesKept = 64;

export class AdaptiveTiming {
  readonly #options: AdaptiveTimingOptions;
  /** The most recent measurements of the machine and the network. */
  readonly #lateMilliseconds: number[] = [];
  readonly #roundTripMilliseconds: number[] = [];
  /** For each node, the time at which the unanswered heartbeat was sent. */
  readonly #asked = new Map<NodeId, number>();
  #lastTick: number;
  #electionTicks: number;
  #ticksUntilDecision = 0;

  constructor(options: AdaptiveTimingOptions) {
    this.#options = options;
    this.#lastTick = options.clock.now();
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

  /** Forgets the time of the last tick. Call it when the timer of the ticks is replaced. */
  restart(): void {
    this.#lastTick = this.#options.clock.now();
  }

  /**
   * Counts a tick. Once a second this also recalculates the election timeout.
   * @param leftOut the number of ticks that were left out on purpose before this one
   */
  ticked(leftOut = 0): void {
    const now = this.#options.clock.now();
    const plannedMilliseconds = (leftOut + 1) * this.tickMilliseconds;
    // These count as punctual, so that a late tick is forgotten after the usual time.
    for (let count = 0; count < leftOut; count += 1) keep(this.#lateMilliseconds, 0);
    keep(this.#lateMilliseconds, Math.max(0, now - this.#lastTick - plannedMilliseconds));
    this.#lastTick = now;
    this.#ticksUntilDecision -= leftOut;
    if (this.#ticksUntilDecision-- > 0) return;
    this.#ticksUntilDecision = Math.ceil(decisionMilliseconds / this.tickMilliseconds);
    this.#electionTicks = decideElectionTicks({
      presentTicks: this.#electionTicks,
      tickMilliseconds: this.tickMilliseconds,
      configuredMilliseconds: this.#options.electionMilliseconds,
      syncMilliseconds: this.#options.syncMilliseconds(),
      lateMilliseconds: this.#lateMilliseconds,
      roundTripMilliseconds: this.#roundTripMilliseconds,
    });
  }

  /**
   * Notes when a heartbeat was sent, unless an earlier one to the same node is still unanswered. An
   * unanswered heartbeat that is older than the limit is replaced by the new one, because the node was
   * probably offline.
   */
  sent(message: Message): void {
    if (message.type !== 'heartbeat') return;
    const now = this.#options.clock.now();
    if (now - (this.#asked.get(message.to) ?? Number.NEGATIVE_INFINITY) > this.#patienceMilliseconds())
      this.#asked.set(message.to, now);
  }

  received(message: Message): void {
    if (message.type !== 'heartbeatResponse') return;
    const askedAt = this.#asked.get(message.from) ?? Number.NEGATIVE_INFINITY;
    const milliseconds = this.#options.clock.now() - askedAt;
    this.#asked.delete(message.from);
    if (milliseconds <= this.#patienceMilliseconds()) keep(this.#roundTripMilliseconds, milliseconds);
  }

  /** Answers that take longer than this are not measured, because the other node was probably offline. */
  #patienceMilliseconds(): number {
    return 2 * this.#electionTicks * this.tickMilliseconds;
  }
}

function keep(samples: number[], sample: number): void {
  samples.push(sample);
  if (samples.length > samplesKept) samples.shift();
}
