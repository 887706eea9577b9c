/**
 * Timeouts that adapt to each peer. With a fixed timeout, every request to a slow peer would fail. So the
 * timeout for a peer is a multiple of its recent response times. The timeout doubles whenever it expires. The
 * caller chooses a key for each peer. The key can also contain the kind of request.
 */

/** The timeout is this many times the duration of the slowest recent answer. */
const margin = 4;
/**
 * The remembered duration is multiplied by this after each faster answer. It falls slowly, because a peer
 * that was slow once may be slow again soon.
 */
const decay = 0.9;
const maxLimitMilliseconds = 300_000;
/**
 * At most this many keys are remembered. Above this limit, the key that was updated longest ago is forgotten.
 */
const maxKeys = 1_024;

export class AnswerTimes {
  readonly #slowest = new Map<string, number>();

  /** @param defaultMilliseconds the timeout for a peer that is fast or unknown */
  limit(key: string, defaultMilliseconds: number): number {
    const learned = margin * (this.#slowest.get(key) ?? 0);
    return Math.max(defaultMilliseconds, Math.min(learned, maxLimitMilliseconds));
  }

  answered(key: string, tookMilliseconds: number): void {
    this.#note(key, Math.max(tookMilliseconds, decay * (this.#slowest.get(key) ?? 0)));
  }

  /** Doubles the timeout for a peer that is reachable but did not answer in time. */
  unanswered(key: string, limitMilliseconds: number): void {
    this.#note(key, (2 * limitMilliseconds) / margin);
  }

  /** Forgets a peer that is offline, so that the timeout is short again when it returns. */
  forget(key: string): void {
    this.#slowest.delete(key);
  }

  #note(key: string, milliseconds: number): void {
    this.#slowest.delete(key);
    this.#slowest.set(key, milliseconds);
    const [oldest] = this.#slowest.keys();
    if (this.#slowest.size > maxKeys && oldest !== undefined) this.#slowest.delete(oldest);
  }
}
