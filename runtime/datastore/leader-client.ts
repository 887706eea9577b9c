/**
 * Sends requests to the current leader. If an election is in progress, a connection is lost, or a machine
 * fails, the request is retried until its time limit expires.
 */
import type { NodeId } from '../raft/types.ts';
import { type Cancel, pause, type StoreClock } from './clock.ts';
import { OutcomeUnknownError } from './commands-in-flight.ts';
import { patienceForElection } from './election-timing.ts';
import { StoreError, type StoreErrorCode } from './store.ts';

/** How a node sends requests to other nodes. */
export interface LeaderNetwork {
  /** The leader as far as this node knows, or null. A node without a replica knows the leader too. */
  leader(): NodeId | null;
  /** Rejects with an error whose `code` comes from the other node, or says why the connection failed. */
  request(
    to: NodeId,
    method: string,
    params: Record<string, unknown>,
    timeoutMilliseconds: number,
  ): Promise<unknown>;
}

export interface LeaderClientOptions {
  readonly id: NodeId;
  readonly network: LeaderNetwork;
  readonly clock: StoreClock;
  /** The present election timeout. It grows on slow machines, and the limits and pauses here grow with it. */
  readonly electionMilliseconds: () => number;
  /** Returns a sentence that says why the store is unavailable and what to do. */
  readonly explainUnavailable: () => string;
  /** Why this node does not accept writes, in full sentences; null if it accepts them. */
  readonly obstacle: () => string | null;
}

/** The leader's response, and the id of that leader. */
export interface Answer<Result> {
  readonly leader: NodeId;
  readonly result: Result;
}

/** The outcome of one attempt to write. */
export type WriteAttempt<Result> =
  | { readonly kind: 'done'; readonly result: Result }
  /** No node accepted the write: this attempt will not change anything. */
  | { readonly kind: 'notTaken' }
  /** The leader may have accepted the write, but has not answered. */
  | { readonly kind: 'pending' };

/** The shortest time limit of reads, and of writes that no node has accepted. */
const minLimitMilliseconds = 10_000;
/**
 * Time limit of a write that a node may have accepted. Requests to the Kubernetes API have the same time
 * limit.
 */
const writeLimitMilliseconds = 60_000;
/** These errors mean that the other node did nothing, or was not reached. */
const notTakenCodes: readonly string[] = ['notLeader', 'unreachable', 'otherAuthority', 'unknownMethod'];
const minPauseMilliseconds = 20;
const pausesPerElection = 25;
/** Errors that would be the same after a retry. */
const finalCodes: readonly StoreErrorCode[] = [
  'invalid',
  'tooLarge',
  'keyNotFound',
  'compacted',
  'future',
  'leaseNotFound',
  'leaseExists',
  'noSpace',
];

const outcomeUnknownText = `the write had no result within ${writeLimitMilliseconds / 1_000} seconds, and may still be carried out: read the data before you repeat the write`;

export class LeaderClient {
  readonly #options: LeaderClientOptions;
  /**
   * One function for each unanswered request. It checks whether another node has become the leader since the
   * request was sent.
   */
  readonly #untilLed = new Set<() => void>();
  #stopLooking: Cancel | null = null;

  constructor(options: LeaderClientOptions) {
    this.#options = options;
  }

  get #limitMilliseconds(): number {
    return patienceForElection(minLimitMilliseconds, this.#options.electionMilliseconds());
  }

  get #pauseMilliseconds(): number {
    return Math.max(minPauseMilliseconds, this.#options.electionMilliseconds() / pausesPerElection);
  }

  close(): void {
    this.#stopLooking?.();
  }

  /**
   * Repeats `attempt` until it returns a result other than null. Rejects with `unavailable` after the time
   * limit.
   */
  async untilServed<Result>(attempt: () => Promise<Result | null>): Promise<Result> {
    const { clock, explainUnavailable } = this.#options;
    const began = clock.now();
    for (;;) {
      const result = await attempt();
      if (result !== null) return result;
      if (clock.now() - began > this.#limitMilliseconds)
        throw new StoreError('unavailable', explainUnavailable());
      await pause(clock, this.#pauseMilliseconds);
    }
  }

  /**
   * Repeats a write until it has a result. If no node accepts the write, rejects with `unavailable` after the
   * same time as `untilServed`. If a node may have accepted the write, waits much longer, and then rejects
   * with `OutcomeUnknownError`. Every attempt must propose the same command.
   */
  async untilWritten<Result>(attempt: () => Promise<WriteAttempt<Result>>): Promise<Result> {
    const { clock, explainUnavailable, obstacle } = this.#options;
    const began = clock.now();
    for (let isTaken = false; ;) {
      const outcome = await attempt();
      if (outcome.kind === 'done') return outcome.result;
      isTaken ||= outcome.kind === 'pending';
      const waited = clock.now() - began;
      if (isTaken && waited > writeLimitMilliseconds)
        throw new OutcomeUnknownError([outcomeUnknownText, obstacle() ?? []].flat().join('. '));
      if (!isTaken && waited > this.#limitMilliseconds)
        throw new StoreError('unavailable', explainUnavailable());
      await pause(clock, this.#pauseMilliseconds);
    }
  }

  /** Sends a write to the leader once. */
  async askToWrite<Result>(
    method: string,
    params: Record<string, unknown>,
    milliseconds: number,
  ): Promise<WriteAttempt<Result>> {
    let isTaken = false;
    const answer = await this.askWhom<Result>(method, params, milliseconds, () => {
      isTaken = true;
    });
    if (answer !== null) return { kind: 'done', result: answer.result };
    return { kind: isTaken ? 'pending' : 'notTaken' };
  }

  /**
   * Sends a request to the leader once. Throws `StoreError` for the errors in `finalCodes`. Returns null
   * after any other error. Also returns null if the leader is replaced before it answers, if no leader is
   * known, or if this node is the leader.
   */
  async ask<Result>(
    method: string,
    params: Record<string, unknown>,
    milliseconds: number,
  ): Promise<Result | null> {
    return (await this.askWhom<Result>(method, params, milliseconds))?.result ?? null;
  }

  /**
   * Like `ask`, but also returns which node answered. If the result is null but the leader may have carried
   * out the request, calls `onTaken` first.
   */
  async askWhom<Result>(
    method: string,
    params: Record<string, unknown>,
    milliseconds: number,
    onTaken: () => void = () => {},
  ): Promise<Answer<Result> | null> {
    const { network, id, electionMilliseconds } = this.#options;
    const leader = network.leader();
    if (leader === null || leader === id) return null;
    const replaced = this.#untilReplaced(leader);
    try {
      // An answer after the limit is lost, and asking again would only add to the load of a slow leader.
      const limit = Math.max(milliseconds, 2 * electionMilliseconds());
      const request = network.request(leader, method, params, limit);
      const answer = request.then((result) => ({ leader, result: result as Result }));
      const first = await Promise.race([answer, replaced.promise]);
      if (first === null) onTaken();
      return first;
    } catch (error) {
      const { code, message, revision } = error as { code?: string; message: string; revision?: number };
      const final = finalCodes.find((each) => each === code);
      if (final !== undefined) throw new StoreError(final, message, revision);
      if (!notTakenCodes.includes(code ?? '')) onTaken();
      return null;
    } finally {
      replaced.stop();
    }
  }

  /**
   * `promise` resolves with null when another node has replaced `leader`. Without this check, a request to a
   * machine that has lost power would wait for its whole time limit.
   */
  #untilReplaced(leader: NodeId): { readonly promise: Promise<null>; readonly stop: () => void } {
    const { promise, resolve } = Promise.withResolvers<null>();
    const { network, clock } = this.#options;
    const look = (): void => {
      const present = network.leader();
      if (present !== null && present !== leader) resolve(null);
    };
    this.#untilLed.add(look);
    this.#stopLooking ??= clock.every(this.#pauseMilliseconds, () => {
      for (const each of this.#untilLed) each();
    });
    const stop = (): void => {
      this.#untilLed.delete(look);
      if (this.#untilLed.size > 0) return;
      this.#stopLooking?.();
      this.#stopLooking = null;
    };
    return { promise, stop };
  }
}
