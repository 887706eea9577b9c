/**
 * Decides whether this machine accepts an update: a pure function of the update's manifest and the machine's
 * state.
 */

import { packageTarget } from '../../base/package-version.ts';
import { compareVersions } from '../../base/version-order.ts';
import type { BootState } from './boot-state.ts';
import type { ImageFacts } from './device.ts';
import { partOf, type UpdateManifest } from './format.ts';
import type { PatchDescription } from './patch-format.ts';
import type { RunningVersion } from './running-version.ts';
import { UpdateError } from './update-error.ts';

export interface InstallObservation {
  readonly image: ImageFacts;
  readonly boot: BootState;
  /** Partition sizes of the inactive slot. */
  readonly rootBytes: number;
  readonly verityBytes: number;
  /** Free space on the boot partition after the other slot's kernel image and device trees are removed. */
  readonly bootPartitionBytes: number;
  /** The size of a FAT cluster on the boot partition: each file takes a multiple of it. */
  readonly clusterBytes: number;
  /** Try a version again even if it has failed on this machine. */
  readonly retry: boolean;
}

export type InstallDecision =
  | { readonly kind: 'install' }
  /** This version is already running. */
  | { readonly kind: 'running' }
  /** The version is complete in the other slot and starts at the next restart. */
  | { readonly kind: 'pending' };

/** Room on the boot partition for the directories of the kernel image and the device trees. */
const directoryBytes = 64 * 1024;

/** @throws `UpdateError` with a message that says why the update is refused and what to do. */
export function decideInstall(manifest: UpdateManifest, observation: InstallObservation): InstallDecision {
  const { image, boot } = observation;
  requireSameDevice(manifest, image);
  const order = compareVersions(manifest.version, image.version);
  if (order === 0) return { kind: 'running' };
  if (order < 0) {
    throw new UpdateError(
      'notNewer',
      `It has version ${manifest.version}, and the running version ${image.version} is newer. Only a newer version can be installed: to go back to the older system, build it with a higher version.`,
    );
  }
  if (boot.running.state === 'trial') {
    throw new UpdateError(
      'onTrial',
      `The running version ${image.version} is itself on trial, and the other slot holds the version to go back to. Install ${manifest.version} after the trial (see trivet update status).`,
    );
  }
  if (boot.other.version === manifest.version && !observation.retry) {
    if (boot.other.state === 'trial') return { kind: 'pending' };
    if (boot.other.state === 'failed') {
      throw new UpdateError(
        'failedBefore',
        `Version ${manifest.version} was tried on this machine, did not become healthy, and was given up. To try it again: trivet update install --retry`,
      );
    }
  }
  if (image.target === packageTarget) requireFreeSpace(manifest, observation);
  else requireRoom(manifest, observation);
  return { kind: 'install' };
}

/**
 * Checks that a patch was made for the version that runs.
 * @throws `UpdateError` `otherBase`
 */
export function requireOldVersion(
  patch: Pick<PatchDescription, 'fromVersion' | 'fromRootHash'>,
  manifest: UpdateManifest,
  running: Pick<RunningVersion, 'version' | 'rootHash'>,
): void {
  if (patch.fromVersion === running.version && patch.fromRootHash === running.rootHash) return;
  const difference =
    patch.fromVersion === running.version
      ? `this machine runs another build of version ${running.version}`
      : `this machine runs version ${running.version}`;
  throw new UpdateError(
    'otherBase',
    `It is a patch for machines with version ${patch.fromVersion}, but ${difference}. Install the full update file of version ${manifest.version}.`,
  );
}

function requireSameDevice(manifest: UpdateManifest, image: ImageFacts): void {
  for (const field of ['name', 'architecture', 'target'] as const) {
    if (manifest[field] === image[field]) continue;
    throw new UpdateError(
      'otherDevice',
      `It is for machines with the ${field} "${manifest[field]}"; this one has "${image[field]}". Build it from the recipe of this machine's image.`,
    );
  }
}

function requireRoom(manifest: UpdateManifest, observation: InstallObservation): void {
  for (const [kind, what, room] of [
    ['root', 'root file system', observation.rootBytes],
    ['verity', 'hash tree', observation.verityBytes],
  ] as const) {
    const needed = partOf(manifest, kind).sizeBytes;
    if (needed <= room) continue;
    throw new UpdateError(
      'doesNotFit',
      `Its ${what} needs ${mebibytes(needed)} MiB, but the slot has only ${mebibytes(room)} MiB. The size of a slot cannot change: remove something from the recipe, or write a new image to the disk.`,
    );
  }
  const needed = bootPartitionNeed(manifest, observation);
  if (needed <= observation.bootPartitionBytes) return;
  throw new UpdateError(
    'doesNotFit',
    `The boot partition is full: the kernel image and its files need ${mebibytes(needed)} MiB, but only ${mebibytes(observation.bootPartitionBytes)} MiB are free. Remove files that do not belong there.`,
  );
}

/** The slots of a package are files that grow, and each is also unpacked. */
function requireFreeSpace(manifest: UpdateManifest, observation: InstallObservation): void {
  const { sizeBytes } = partOf(manifest, 'root');
  const needed = sizeBytes + Math.max(0, sizeBytes - observation.rootBytes);
  if (needed <= observation.bootPartitionBytes) return;
  throw new UpdateError(
    'doesNotFit',
    `It needs ${mebibytes(needed)} MiB in /usr/local/lib/trivet, but only ${mebibytes(observation.bootPartitionBytes)} MiB are free. Free some space there.`,
  );
}

function bootPartitionNeed(manifest: UpdateManifest, { clusterBytes, image }: InstallObservation): number {
  const files = manifest.parts.filter(({ kind }) => kind === 'kernel' || kind === 'file');
  // The kernel image is also stored unpacked.
  if (image.bootChain === 'pi-firmware') files.push(partOf(manifest, 'kernel'));
  const clusters = files.reduce((sum, { sizeBytes }) => sum + Math.ceil(sizeBytes / clusterBytes), 0);
  return clusters * clusterBytes + directoryBytes;
}

function mebibytes(bytes: number): string {
  return (bytes / (1024 * 1024)).toFixed(1);
}
