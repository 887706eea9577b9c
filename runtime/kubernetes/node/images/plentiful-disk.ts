/** A disk with this much free space is never short of space, whatever percentage of it is in use. */
export const plentifulDiskBytes = 20 * 1024 ** 3;
