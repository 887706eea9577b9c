/** Chooses a version in the index of a channel: the one that a machine installs next. Pure. */

import { createHash } from 'node:crypto';
import { protocolOf } from '../../../base/previous-version.ts';
import { compareVersions } from '../../../base/version-order.ts';
import type { ChannelIndex, VersionEntry } from './channel-index.ts';
import type { Audience } from './wave-rollout.ts';

/** The image that runs on a machine. */
export interface RunningImage {
  readonly name: string;
  readonly architecture: string;
  readonly target: string;
  readonly version: string;
  /** The fingerprint of the image's update key. Left out if the image has none. */
  readonly keyFingerprint?: string | undefined;
}

/** The name and labels of a cluster in a fleet. */
export interface NamedSite {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface UpdateOptions {
  /** The highest version that the operator allows; null for no limit. */
  readonly pin: string | null;
  /** Default: no limit. */
  readonly maxProtocol?: number;
  /** Versions that have failed in this cluster. */
  readonly failed: readonly string[];
  /**
   * The ID of the cluster. It decides whether the cluster is among those that may already install a version
   * (see `isInShare`).
   */
  readonly clusterId: string;
  /** Null or missing if the cluster belongs to no fleet. */
  readonly site?: NamedSite | null | undefined;
}

/** Returns the newest version that this machine may install; null if there is none. */
export function chooseUpdate(
  index: ChannelIndex,
  image: RunningImage,
  { pin, failed, clusterId, site, maxProtocol = Infinity }: UpdateOptions,
): VersionEntry | null {
  if (index.paused) return null;
  const sorted = index.versions
    .filter((entry) => protocolOf(entry) <= maxProtocol)
    .filter(
      ({ name, architecture, target, version, encryptedFor }) =>
        name === image.name &&
        architecture === image.architecture &&
        target === image.target &&
        (encryptedFor === undefined || encryptedFor === image.keyFingerprint) &&
        !index.withdrawn.includes(version) &&
        !failed.includes(version) &&
        (pin === null || compareVersions(version, pin) <= 0),
    )
    .toSorted((a, b) => compareVersions(b.version, a.version));
  // Each version has its own share of clusters. If only the newest version had a share, publishing a fix
  // would release the previous, faulty version to all clusters.
  return (
    sorted.find(
      ({ version, share, audience }) =>
        compareVersions(version, image.version) > 0 &&
        isInAudience({ clusterId, site }, version, audience ?? { share, labels: {}, canaries: [] }),
    ) ?? null
  );
}

/** Whether the cluster is a canary, is urgent, or has the labels and is in the share. */
export function isInAudience(
  { clusterId, site }: Pick<UpdateOptions, 'clusterId' | 'site'>,
  version: string,
  { share, labels, canaries, urgent }: Audience,
): boolean {
  if (site && canaries.includes(site.name)) return true;
  if (site && urgent?.includes(hashOfSite({ ...site, clusterId }))) return true;
  return hasLabels(site?.labels ?? {}, labels) && isInShare(clusterId, version, share);
}

/** Identifies a site in an index without revealing its name. */
export function hashOfSite({
  name,
  clusterId,
}: {
  readonly name: string;
  readonly clusterId: string;
}): string {
  return createHash('sha256').update(`${clusterId} ${name}`).digest('base64url').slice(0, 8);
}

export function hasLabels(labels: NamedSite['labels'], wanted: NamedSite['labels']): boolean {
  return Object.entries(wanted).every(([key, value]) => labels[key] === value);
}

/**
 * Whether the cluster is in the share of clusters that may install this version. The version is part of the
 * hash, so that the same clusters are not always the first to update.
 */
export function isInShare(clusterId: string, version: string, share: number): boolean {
  const hash = createHash('sha256').update(`${clusterId} ${version}`).digest();
  return hash.readUInt32BE(0) / 2 ** 32 < share;
}
