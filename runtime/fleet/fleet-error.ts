/** A file of an update source that cannot be used. The message says why, and what to do. */
export class FleetError extends Error {
  override readonly name = 'FleetError';
}
