/** The limit and the answers that `trivet image` shares with the agent. */

/** A blob travels in pieces of at most this size, so that its size does not affect the memory in use. */
export const maxPieceBytes = 256 * 1024;

export interface ListedImage {
  readonly name: string;
  readonly digest: string;
  readonly sizeBytes: number;
  readonly platforms: readonly string[];
  /** The online nodes that have all its parts. */
  readonly nodes: readonly string[];
}

export interface ImageList {
  readonly images: readonly ListedImage[];
  /** Full sentences. */
  readonly warnings: readonly string[];
}
