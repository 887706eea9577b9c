/** Tells the network which machines the cluster can reach. */

export interface Members {
  /** False if the cluster has lost this node. True for names that are unknown. */
  readonly isOnline: (nodeName: string) => boolean;
  /** Returns null while no leader answers. `isOnline` then means nothing. Default: a leader answers. */
  readonly known?: () => object | null;
  /** Calls the listener after each change of `isOnline`. */
  readonly listen: (listener: () => void) => void;
}
