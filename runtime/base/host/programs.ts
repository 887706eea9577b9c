/** Other programs on the host. */
export { execFile, spawn, spawnSync } from 'node:child_process';
