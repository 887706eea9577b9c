/** A simulated agent starts no programs. */
import { notSimulated } from '../world/system-error.ts';

export const execFile = notSimulated('execFile');
export const spawn = notSimulated('spawn');
export const spawnSync = notSimulated('spawnSync');
