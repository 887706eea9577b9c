/** A file of an update source that cannot be used. The message says why, and what to do. */
export class FleetError extends Error {
  override readonly name = 'FleetError';
}

/** A download failed because of the network, the server or the disk, not because of the file itself. */
export class TemporaryError extends FleetError {}
