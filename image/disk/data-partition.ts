/**
 * The minimum disk space after the end of the image, for the data partition. `units/repart.d/50-data.conf`
 * requires it, and a machine does not start without it.
 */
export const minDataBytes = 128 * 2 ** 20;
