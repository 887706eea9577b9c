/** Says why a container or sandbox could not be started. The pod's status shows `reason` and `message`. */
export class StartError extends Error {
  override readonly name = 'StartError';
  /** For example `ErrImagePull`. */
  readonly reason: string;
  /** Whether the attempt itself has waited, so that the next one needs no back-off. */
  readonly hasWaited: boolean;

  constructor(reason: string, message: string, { hasWaited = false } = {}) {
    super(message);
    this.reason = reason;
    this.hasWaited = hasWaited;
  }
}

/** The reason of a sandbox that waits for CNI plugins (`network/plugin-gate.ts`). */
export const pluginsPending = 'NetworkPluginsPending';
