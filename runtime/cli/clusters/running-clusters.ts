/**
 * Reads the clusters of `trivet up` and `trivet boot` that run on this computer. Each has a directory with
 * its description and a copy of its operator's key, which `image/local/up/announcement.ts` writes.
 */
import { readdirSync, readFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { isRunning, type ProcessRecord } from '../../base/process-identity.ts';
import type { Endpoint } from '../../peers/endpoint.ts';

export interface LocalMachine {
  /** The name for `trivet machines`. */
  readonly name: string;
  /** The name in the cluster; null until it is known. */
  readonly node: string | null;
  readonly isOn: boolean;
  /** The ports on 127.0.0.1 that lead to the machine; null until it has an address. */
  readonly ports: { readonly peerPort: number; readonly apiPort: number } | null;
}

export interface ClusterDescription {
  readonly machines: readonly LocalMachine[];
  /** A port on 127.0.0.1 that leads to the Kubernetes API of any machine that answers. */
  readonly apiPort: number;
  /** The directory with the control socket. */
  readonly control: string;
}

export interface RunningCluster extends ClusterDescription, ProcessRecord {
  /** Ends with `.trivet` or `.boot`. The name of a site has no dot, so the two are never confused. */
  readonly name: string;
  /** The value for `--keys`. */
  readonly keys: string;
}

export const descriptionFile = 'cluster.json';

export function stateDirectory(environment: NodeJS.ProcessEnv = process.env): string {
  const home = environment.HOME || os.homedir();
  return path.resolve(environment.XDG_STATE_HOME || path.join(home, '.local', 'state'), 'trivet');
}

export function runningDirectory(environment?: NodeJS.ProcessEnv): string {
  return path.join(stateDirectory(environment), 'running');
}

export function listRunning(directory = runningDirectory()): readonly RunningCluster[] {
  try {
    return readdirSync(directory)
      .sort()
      .flatMap((name) => readRunning(path.join(directory, name)) ?? []);
  } catch {
    return [];
  }
}

/** Returns the cluster to one of whose machines this address leads. */
export function localClusterAt({ host, port }: Endpoint): RunningCluster | undefined {
  if (!['127.0.0.1', 'localhost'].includes(host)) return undefined;
  return listRunning().find(({ machines }) => machines.some(({ ports }) => ports?.peerPort === port));
}

/** The address at which `--server` reaches a node of a local cluster. */
export function forwardedAddress(
  cluster: ClusterDescription | undefined,
  name: string | undefined,
): string | undefined {
  const ports = cluster?.machines.find(({ node }) => node === name)?.ports;
  return ports ? `127.0.0.1:${ports.peerPort}` : undefined;
}

/** Returns null if the cluster's process has ended, or has not written its description yet. */
export function readRunning(keys: string): RunningCluster | null {
  try {
    const cluster = JSON.parse(readFileSync(path.join(keys, descriptionFile), 'utf8')) as RunningCluster;
    return isRunning(cluster) ? { ...cluster, name: path.basename(keys), keys } : null;
  } catch {
    return null;
  }
}
