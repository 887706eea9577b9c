/** The limits of one connection. `http/connection-limits.ts` has the values. */
export interface Http2Limits {
  /** Further streams are refused, and the client may repeat their requests. */
  readonly maxStreams: number;
  /**
   * A request counts until its handler ends, even if its stream was reset. One more request ends the
   * connection.
   */
  readonly maxUnfinished: number;
  /** For the headers of one request, both compressed and decompressed. */
  readonly maxHeaderBytes: number;
  readonly maxHeaderFields: number;
  /** For the decompressed headers of all running requests. Further streams are refused. */
  readonly maxOpenHeaderBytes: number;
  /** How much of a body may arrive before its handler reads it. At least the protocol's default of 65,535. */
  readonly streamWindowBytes: number;
  /** A connection without streams is closed after this time. */
  readonly idleMilliseconds: number;
}
