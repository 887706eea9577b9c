/** Holds a value that is valid until its signal aborts, and tells followers about each new one. */
export class Latest<Value extends { readonly signal: AbortSignal }> {
  readonly #followers = new Set<(value: Value) => void>();
  #value: Value | null = null;

  get value(): Value | null {
    return this.#value;
  }

  set(value: Value): void {
    if (value.signal.aborted) return;
    this.#value = value;
    value.signal.addEventListener('abort', () => {
      if (this.#value === value) this.#value = null;
    });
    for (const follower of this.#followers) follower(value);
  }

  /** Calls `follower` with the present value and with each later one, until `signal` aborts. */
  follow(follower: (value: Value) => void, signal: AbortSignal): void {
    if (signal.aborted) return;
    this.#followers.add(follower);
    signal.addEventListener('abort', () => this.#followers.delete(follower));
    if (this.#value !== null) follower(this.#value);
  }
}
