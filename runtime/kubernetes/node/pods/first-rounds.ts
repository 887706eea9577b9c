/** Tells when the node has done what it can for its first pods since the agent started. */
export class FirstRounds {
  readonly #awaited: Set<string>;
  readonly #done = Promise.withResolvers<void>();

  /** @param earlier the UIDs of the pods from before. If there are none, any pod is the first one. */
  constructor(earlier: readonly string[]) {
    this.#awaited = new Set(earlier);
  }

  get done(): Promise<void> {
    return this.#done.promise;
  }

  /** Call this whenever the work for a pod has ended, also with an error. */
  ended(uid: string): void {
    this.#awaited.delete(uid);
    if (this.#awaited.size === 0) this.#done.resolve();
  }
}
