/** Lists the clusters that a command without `--server` could mean. Reads only a few small files. */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { operatorDirectory } from '../../cluster/operator/operator-key.ts';
import { listRunning, type RunningCluster } from './running-clusters.ts';

export interface Candidates {
  readonly running: readonly RunningCluster[];
  /** The names of the remembered sites. */
  readonly sites: readonly string[];
  /** The directory of the operator's key, which has the sites' records. */
  readonly keys: string;
  /** The name from `trivet clusters use`. */
  readonly preferred: string | null;
}

export const preferenceFile = (keys: string): string => path.join(keys, 'preferred-cluster');

/** @param chosenKeys the value of `--keys`. It excludes local clusters, which have their own keys. */
export function readCandidates(chosenKeys: string | undefined): Candidates {
  const keys = chosenKeys ?? operatorDirectory();
  const records = path.join(keys, 'known-clusters');
  const files = existsSync(records) ? readdirSync(records).filter((file) => file.endsWith('.json')) : [];
  const preference = preferenceFile(keys);
  return {
    running: chosenKeys === undefined ? listRunning() : [],
    sites: files.map((file) => path.parse(file).name).sort(),
    keys,
    preferred: (existsSync(preference) && readTextIfPresent(preference)?.trim()) || null,
  };
}
