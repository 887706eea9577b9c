/** Says how full a volume is. Its size reserves no space, so its disk may be the real limit. Pure. */

export interface Measured {
  readonly usedBytes: number;
  /** These two describe the file system, or the volume's quota. */
  readonly availableBytes: number;
  readonly capacityBytes: number;
}

export interface Size {
  readonly sizeBytes: number;
  /** Set if the size is no limit, as for a Compose volume. A file system of that size still is one. */
  readonly isUnlimited?: boolean;
}

export interface Room {
  readonly usedBytes: number;
  readonly freeBytes: number;
  /** The used share of the limit that the volume meets first, from 0 to 1. */
  readonly share: number;
  /** Whether that limit is a disk that the volume shares with others. */
  readonly isOfDisk: boolean;
}

/** From this share on, meters are coloured, and `VolumeFilling` is reported. */
export const fillingShare = 0.85;

export function roomOf(
  { usedBytes, availableBytes, capacityBytes }: Measured,
  { sizeBytes, isUnlimited }: Size,
): Room {
  const ofSize = Math.max(0, sizeBytes - usedBytes);
  if (ofSize <= availableBytes && !isUnlimited)
    return {
      usedBytes,
      freeBytes: ofSize,
      share: sizeBytes > 0 ? usedBytes / sizeBytes : 0,
      isOfDisk: false,
    };
  // A file system of the volume's own is only a little smaller than the volume. A quota has its size.
  const isOwn = capacityBytes <= sizeBytes && capacityBytes > 0.75 * sizeBytes;
  const share = isOwn ? usedBytes / (usedBytes + availableBytes) : 1 - availableBytes / capacityBytes;
  const isOfDisk = !isOwn || usedBytes + availableBytes < 0.75 * sizeBytes;
  return { usedBytes, freeBytes: availableBytes, share, isOfDisk };
}
