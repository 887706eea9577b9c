/** Says why a container or sandbox could not be started. The pod's status shows `reason` and `message`. */
export class StartError extends Error {
  override readonly name = 'StartError';
  /** For example `ErrImagePull`. */
  readonly reason: string;

  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}
