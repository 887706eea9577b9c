/** Finds the local clusters of this user, and the process that supervises each of them. */

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { readBootId } from '../../runtime/base/boot-id.ts';
import { BuildError } from '../build-error.ts';
import type { UserKubeconfig } from './user-kubeconfig.ts';

export interface ClusterRecord {
  readonly pid: number;
  /** Tells the supervisor from a later process with the same id; see `identityOf`. */
  readonly identity: string | null;
  /** The kubeconfig into which the cluster is merged. */
  readonly kubeconfig: UserKubeconfig;
}

export const recordFile = 'cluster.json';
const clusterNamePattern = /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/;

/** Checks the value of `--name`. */
export function readClusterName(name = 'local'): string {
  if (clusterNamePattern.test(name)) return name;
  throw new BuildError(
    'usage',
    `--name ${JSON.stringify(name)}: it must be 1 to 40 lower-case letters, digits or hyphens, and start and end with a letter or digit.`,
  );
}

export function clustersDirectory(): string {
  return path.resolve(
    process.env.XDG_STATE_HOME || path.join(os.homedir(), '.local/state'),
    'trivet/clusters',
  );
}

/** Includes clusters that have failed or crashed. */
export function listClusters(): readonly string[] {
  const directory = clustersDirectory();
  return existsSync(directory)
    ? readdirSync(directory)
        .filter((name) => clusterNamePattern.test(name))
        .sort()
    : [];
}

export function writeRecord(directory: string, pid: number, kubeconfig: UserKubeconfig): void {
  const record: ClusterRecord = { pid, identity: identityOf(pid), kubeconfig };
  writeFileSync(path.join(directory, recordFile), JSON.stringify(record), { flush: true });
}

/** Returns null if the record is missing, or incomplete after a crash. */
export function readRecord(directory: string): ClusterRecord | null {
  try {
    return JSON.parse(readFileSync(path.join(directory, recordFile), 'utf8')) as ClusterRecord;
  } catch {
    return null;
  }
}

export function isRunning(record: ClusterRecord | null): boolean {
  return typeof record?.identity === 'string' && identityOf(record.pid) === record.identity;
}

/**
 * Returns the machine's boot id and the start time of the process (proc_pid_stat(5)); null if it has ended.
 */
function identityOf(pid: number): string | null {
  try {
    const [state, ...fields] = readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ');
    return state === 'Z' ? null : `${readBootId()} ${fields[18]}`;
  } catch {
    return null;
  }
}
