/** The host's name, hardware and load. */
import system from 'node:os';

// The bundles of the executable cannot pass a default import on with `export from`.
export const os = system;
