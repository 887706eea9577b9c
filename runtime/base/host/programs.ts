/** Other programs on the host. */
export { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
