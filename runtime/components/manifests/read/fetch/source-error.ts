/** A source cannot be fetched or accepted. The message says why and what to do, and has no credentials. */
export class SourceError extends Error {
  override readonly name = 'SourceError';
}
