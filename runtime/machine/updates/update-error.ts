/** Why an update cannot be installed or confirmed. The message is for the person at the console. */

export type UpdateErrorCode =
  /** The file is not an update, or has a format that this version does not know. */
  | 'notAnUpdate'
  /** The update is damaged or incomplete. */
  | 'damaged'
  | 'signature'
  /** The update is encrypted with a key that this machine lacks. */
  | 'otherKey'
  /** The update is for other machines. */
  | 'otherDevice'
  /** The file is a patch that does not fit the running version. The full update file can be installed. */
  | 'otherBase'
  | 'notNewer'
  | 'failedBefore'
  | 'doesNotFit'
  /** The update lacks the programs of an enabled addon. */
  | 'lacksAddon'
  /** The update skips a protocol, cannot open the data, or lacks a driver in use. */
  | 'incompatible'
  /** The running version is itself on trial. */
  | 'onTrial'
  /** This machine has no slots, or they cannot be read or written. */
  | 'device'
  /** The machine cannot return to the version in its other slot. */
  | 'noReturn'
  | 'unhealthy';

export class UpdateError extends Error {
  override readonly name = 'UpdateError';
  readonly code: UpdateErrorCode;

  constructor(code: UpdateErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
