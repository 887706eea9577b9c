/** Finds the local clusters of this user, and the process that supervises each of them. */

import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent, writeFileDurably } from '../../../runtime/base/files/durable.ts';
import { orNull } from '../../../runtime/base/or-null.ts';
import { type ProcessRecord, recordProcess } from '../../../runtime/base/process-identity.ts';
import { stateDirectory } from '../../../runtime/cli/clusters/running-clusters.ts';
import { BuildError } from '../../base/build-error.ts';
import type { UserKubeconfig } from './user-kubeconfig.ts';

export interface ClusterRecord extends ProcessRecord {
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
  return path.join(stateDirectory(), 'clusters');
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
  const record: ClusterRecord = { ...recordProcess(pid), kubeconfig };
  writeFileSync(path.join(directory, recordFile), JSON.stringify(record), { flush: true });
}

/** Returns null if the record is missing, or incomplete after a crash. */
export function readRecord(directory: string): ClusterRecord | null {
  return orNull(() => JSON.parse(readFileSync(path.join(directory, recordFile), 'utf8')) as ClusterRecord);
}

export const newSecret = (): string => randomBytes(16).toString('hex');

/**
 * The enrolment secret of a user's local clusters outlasts `trivet down`, so that the next cluster can
 * decrypt the Secrets in a backup. A recipe's secret would not do, because those of the examples are public.
 * The directory must exist, and the caller must hold the lock of the clusters.
 */
export function provideLocalSecret(directory: string): string {
  const file = path.join(directory, 'local-secret');
  const stored = readTextIfPresent(file) ?? '';
  if (/^[\da-f]{32}$/.test(stored)) return stored;
  const secret = newSecret();
  writeFileDurably(file, secret);
  return secret;
}
