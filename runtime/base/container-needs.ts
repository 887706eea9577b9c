/** The memory and disk that a machine needs to run containers. Pure. */

/** With less memory or disk, there would not be enough for the datastore, the API and the pods together. */
export const minMemoryMegabytes = 400;
export const minDiskMegabytes = 1_000;
