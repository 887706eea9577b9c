/**
 * Implements `trivet config collect`: finds the cloud or disk that has a configuration for this machine, and
 * stores its answer for the agent. It runs before the agent and as root, so the agent needs no access to
 * disks or metadata services.
 */

import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { backoff } from '../../base/backoff.ts';
import type { Sight } from '../layers.ts';
import { requestCloudServer } from '../time-servers.ts';
import { azureWireBase, reportReady } from './azure-ready.ts';
import type { Cloud, PlatformData } from './cloud.ts';
import { clouds, findCloud } from './clouds.ts';
import { type Collected, encodeCollected } from './collected.ts';
import { type ConfigDisk, findConfigDisk, readConfigDisk, withMounted } from './config-disk.ts';
import { MetadataError } from './metadata-error.ts';
import { readDmi } from './read-dmi.ts';
import { readTags } from './tags.ts';
import { readUserData } from './user-data.ts';

export interface CollectPaths {
  /** The directory with the firmware's fields. */
  readonly dmi: string;
  /** udev's links to disks by label. */
  readonly labels: string;
  readonly mountPoint: string;
  /** For tests: replaces the address of the cloud's metadata service. */
  readonly metadataBase?: string;
  /** Azure's address for reports that the machine has started. */
  readonly azureWireBase?: string;
}

export const collectPaths: CollectPaths = {
  dmi: '/sys/class/dmi/id',
  labels: '/dev/disk/by-label',
  mountPoint: '/run/trivet/config-disk',
  azureWireBase,
};

type Platform =
  { readonly kind: 'disk'; readonly disk: ConfigDisk } | { readonly kind: 'cloud'; readonly cloud: Cloud };

const firstWaitMilliseconds = 250;
const maxWaitMilliseconds = 4_000;

/**
 * Asks the platform for its data. Retries after temporary errors, for at most `limitMilliseconds`. A
 * machine outside all known clouds and without a configuration disk does not wait. Never rejects: a failure
 * becomes part of the result.
 */
export async function collectConfig(paths: CollectPaths, limitMilliseconds: number): Promise<Collected> {
  const deadline = performance.now() + limitMilliseconds;
  const signal = AbortSignal.timeout(limitMilliseconds);
  for (let failures = 0; ; failures += 1) {
    const wait = backoff(failures, { first: firstWaitMilliseconds, max: maxWaitMilliseconds });
    const platform = findPlatform(paths);
    if (platform === null) return nothingFound;
    try {
      return describeData(nameOf(platform), await ask(platform, paths, signal));
    } catch (error) {
      if (!isTemporary(error) || performance.now() + wait > deadline) {
        return {
          place: describeSource(nameOf(platform), null),
          sight: { kind: 'unreadable', problem: (error as Error).message },
          tags: null,
        };
      }
    }
    await pause(wait);
  }
}

/**
 * Reports to Azure that the machine has started, even if the configuration came from a disk. Other clouds
 * expect no such report.
 * @returns why the report failed; null if it succeeded or none was needed.
 */
export async function reportStart(paths: CollectPaths, limitMilliseconds: number): Promise<string | null> {
  if (paths.azureWireBase === undefined || findCloud(readDmi(paths.dmi)) !== clouds.azure) return null;
  return reportReady(paths.azureWireBase, limitMilliseconds);
}

/** Passes on the cloud's time server, even if the configuration comes from a disk. */
export function useCloudClock({ dmi }: Pick<CollectPaths, 'dmi'>, directory?: string): void {
  const server = findCloud(readDmi(dmi))?.timeServer;
  if (server !== undefined) requestCloudServer(server, directory);
}

/** Replaces the file in one step. No sync is needed, because the file is in memory. */
export function writeCollected(file: string, collected: Collected): void {
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(`${file}.new`, encodeCollected(collected), { mode: 0o600 });
  renameSync(`${file}.new`, file);
}

const nothingFound: Collected = {
  place: 'platform',
  sight: {
    kind: 'away',
    note: 'is not known: no configuration disk is there, and the firmware names no cloud',
  },
  tags: null,
};

/**
 * Returns the configuration disk, or else the cloud. The disk takes precedence, because somebody attached it
 * to this specific machine.
 */
function findPlatform(paths: CollectPaths): Platform | null {
  const disk = findConfigDisk(paths.labels);
  if (disk !== null) return { kind: 'disk', disk };
  const cloud = findCloud(readDmi(paths.dmi));
  return cloud === null ? null : { kind: 'cloud', cloud };
}

async function ask(platform: Platform, paths: CollectPaths, signal: AbortSignal): Promise<PlatformData> {
  if (platform.kind === 'cloud') {
    const { title, metadataBase, ask: askCloud } = platform.cloud;
    return askCloud({ name: `${title} metadata`, base: paths.metadataBase ?? metadataBase, signal });
  }
  const { kind, device } = platform.disk;
  return withMounted(device, paths.mountPoint, (directory) => readConfigDisk(kind, directory));
}

/** Converts the answer to the form that the agent reads. */
function describeData(name: string, data: PlatformData): Collected {
  const place = describeSource(name, data);
  const tags = data.tags && readTags(data.tags, `tags of ${machineOf(name, data)}`);
  return { place, sight: sightOf(place, data), tags };
}

function sightOf(place: string, data: PlatformData): Sight {
  const userData = readUserData(data.userData, data.isForTrivet === true);
  switch (userData.kind) {
    case 'configuration':
      return { kind: 'text', text: userData.text };
    case 'other':
      return {
        kind: 'nothing',
        note: `has no configuration for Trivet: it ${userData.what}`,
        ...(userData.isUnderstood ? {} : { isOverlooked: true }),
      };
    case 'broken':
      return { kind: 'unreadable', problem: `${place}: ${userData.problem}` };
  }
}

function describeSource(name: string, data: PlatformData | null): string {
  return `user data of ${machineOf(name, data)}`;
}

function machineOf(name: string, data: PlatformData | null): string {
  const names = [data?.instanceId, data?.hostname].filter(Boolean).join(', ');
  return `${name}${names === '' ? '' : ` (${names})`}`;
}

function nameOf(platform: Platform): string {
  if (platform.kind === 'cloud') return platform.cloud.title;
  return platform.disk.kind === 'nocloud' ? 'NoCloud' : 'an OpenStack config drive';
}

function isTemporary(error: unknown): boolean {
  return error instanceof MetadataError && error.isTemporary;
}
