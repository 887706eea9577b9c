/** Lists the clusters that a command without `--server` could mean. Reads only a few small files. */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { operatorDirectories, personalDirectory } from '../../cluster/operator/key-directories.ts';
import { usageError } from '../words/command-error.ts';
import { listRunning, type RunningCluster } from './running-clusters.ts';

export interface Candidates {
  readonly running: readonly RunningCluster[];
  /** The names of the remembered sites. */
  readonly sites: readonly string[];
  /** The most likely directory of the operator's key. */
  readonly keys: string;
  /** All directories of operator keys. Each has the records of its sites. */
  readonly allKeys: readonly string[];
  /** The name from `trivet clusters use`. */
  readonly preferred: string | null;
}

export const preferenceFile = (keys: string): string => path.join(keys, 'preferred-cluster');

/** @param chosenKeys the value of `--keys`. It excludes local clusters, which have their own keys. */
export function readCandidates(chosenKeys: string | undefined): Candidates {
  const allKeys = chosenKeys === undefined ? operatorDirectories() : [chosenKeys];
  const [keys = personalDirectory()] = allKeys;
  const preference = preferenceFile(keys);
  return {
    running: chosenKeys === undefined ? listRunning() : [],
    sites: [...new Set(allKeys.flatMap(sitesIn))].sort(),
    keys,
    allKeys,
    preferred: (existsSync(preference) && readTextIfPresent(preference)?.trim()) || null,
  };
}

/** Returns the directory that remembers a site. Throws a usage error if the name fits several sites. */
export function keysOfSite({ keys, allKeys }: Candidates, name: string): string {
  const found = allKeys.filter((directory) => sitesIn(directory).includes(name));
  if (found.length <= 1 || found.includes(keys)) return found[0] ?? keys;
  throw usageError(`${found.join(' and ')} each know a site ${name}: name one of them with --keys.`);
}

function sitesIn(keys: string): string[] {
  const records = path.join(keys, 'known-clusters');
  const files = existsSync(records) ? readdirSync(records).filter((file) => file.endsWith('.json')) : [];
  return files.map((file) => path.parse(file).name);
}
