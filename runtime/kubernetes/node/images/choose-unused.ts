/** Chooses the images that a node removes when its disk is nearly full. (pkg/kubelet/images) Pure. */
export interface KnownImage {
  readonly id: string;
  readonly bytes: number;
  /** Whether the image is a part of the system or was loaded from a file. It cannot be pulled again. */
  readonly isPinned: boolean;
  readonly isUsed: boolean;
  /** Whether a workload, or the rollback of a release, needs it. */
  readonly isWanted?: boolean;
  /** When the image was last used, or first seen. */
  readonly lastUsedMilliseconds: number;
}

/**
 * An image stays for this time after its last use, because a container that is just being created may need
 * it.
 */
const minAgeMilliseconds = 120_000;

/**
 * Returns the least recently used images, as many as are needed to free `excessBytes`.
 * @param toleratedBytes the excess that may remain, so that wanted images can stay
 */
export function chooseUnused(
  images: readonly KnownImage[],
  excessBytes: number,
  nowMilliseconds: number,
  toleratedBytes = 0,
): readonly KnownImage[] {
  let left = excessBytes;
  return images
    .filter(
      (one) =>
        !one.isPinned && !one.isUsed && nowMilliseconds - one.lastUsedMilliseconds >= minAgeMilliseconds,
    )
    .toSorted(
      (a, b) =>
        Number(a.isWanted ?? false) - Number(b.isWanted ?? false) ||
        a.lastUsedMilliseconds - b.lastUsedMilliseconds,
    )
    .filter(({ bytes, isWanted }) => {
      if (left <= (isWanted ? toleratedBytes : 0)) return false;
      left -= bytes;
      return true;
    });
}
