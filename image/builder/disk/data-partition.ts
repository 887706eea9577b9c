import { minDiskMegabytes } from '../../../runtime/base/container-needs.ts';

/**
 * The minimum disk space after the end of the image, for the data partition. `units/repart.d/50-data.conf`
 * requires this much space, and a machine with less does not start.
 */
export const minDataBytes = 128 * 2 ** 20;

/** The space that containers need. The file system's journal and tables take up to a tenth. */
export const containerDataBytes = minDiskMegabytes * 1_100_000;
