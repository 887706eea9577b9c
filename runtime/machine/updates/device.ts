/**
 * Describes the machine that is being updated: the metadata of its image, the paths of its slots, and the
 * actions needed to write the slots.
 */
import path from 'node:path';
import * as z from 'zod';
import { readOrEmpty } from '../../base/files/optional-files.ts';
import { readFileSync, writeFileSync } from '../../base/host/files.ts';
import { spawnSync } from '../../base/host/programs.ts';
import { fileSlots } from '../../base/local-node.ts';
import { orNull } from '../../base/or-null.ts';
import { packageDirectory } from '../../base/package-version.ts';
import { updateKeySchema } from './encryption.ts';
import { signedDocumentSchema } from './source/signed-document.ts';
import { UpdateError } from './update-error.ts';

/** Format of `/usr/lib/trivet/image.json`; see updates/formats.md. */
const imageSchema = z.object({
  name: z.string(),
  version: z.string(),
  architecture: z.string(),
  target: z.string(),
  bootChain: z.enum(['systemd-boot', 'u-boot', 'pi-firmware']),
  keys: z.enum(['development', 'operator']),
  /** An Ed25519 key in PEM. */
  publicKey: z.string(),
  /** The secret key with which updates are encrypted. Images with development keys have none. */
  updateKey: updateKeySchema.optional(),
  health: z.object({ seconds: z.int().min(1) }),
  /** The URL of the update source, and the root document with which its files are checked. */
  updateSource: z.string().optional(),
  updateChannel: z.string().optional(),
  updateRoot: signedDocumentSchema.optional(),
});

export type ImageFacts = z.infer<typeof imageSchema>;
export type Slot = 'a' | 'b';

export interface DevicePaths {
  readonly imageFacts: string;
  /** A file in which the initrd names the running slot. */
  readonly slot: string;
  /** The command line with which the running kernel was started. */
  readonly kernelCommandLine: string;
  readonly bootPartition: string;
  /** A directory with an entry for each partition of the boot disk, by its name. */
  readonly partitions: string;
  readonly efiVariables: string;
  /** The number of starts since power-on, which the firmware of a Raspberry Pi 5 reports. */
  readonly bootCount: string;
  readonly networkDevices: string;
  /** Notes that must survive the restart into another version. */
  readonly notes: string;
  /** If this file exists, the initrd resets the machine to its factory state. */
  readonly factoryReset: string;
  /** Exists if the data partition has quotas. */
  readonly hasQuotas: string;
  /** When one of these files appears, a systemd unit restarts the machine or switches it off. */
  readonly powerRequests: { readonly reboot: string; readonly shutdown: string };
  /** Exists while the other machines shut down too. */
  readonly siteShutdown: string;
  /** The result of the last attempt to install, kept until the machine restarts. */
  readonly lastOutcome: string;
  /** The directory with the running version's boot loader. */
  readonly bootLoader: string;
  /** The result of the update of the boot loader, kept until the machine restarts. */
  readonly bootLoaderOutcome: string;
}

/** Takes the place of a restart on a machine that was installed from a package. */
export const packageRestartRequest = '/run/trivet/restart';

const appliancePaths: DevicePaths = {
  imageFacts: '/usr/lib/trivet/image.json',
  slot: '/run/trivet-slot',
  kernelCommandLine: '/proc/cmdline',
  bootPartition: '/efi',
  partitions: '/dev/trivet',
  efiVariables: '/sys/firmware/efi/efivars',
  bootCount: '/sys/firmware/devicetree/base/chosen/bootloader/count',
  networkDevices: '/sys/class/net',
  notes: '/var/lib/trivet-update',
  factoryReset: '/var/lib/.factory-reset',
  hasQuotas: '/run/trivet-has-quotas',
  powerRequests: { reboot: '/run/trivet/reboot', shutdown: '/run/trivet/shutdown' },
  siteShutdown: '/run/trivet/site-shutdown',
  lastOutcome: '/run/trivet-update.json',
  bootLoader: '/usr/lib/trivet/boot-loader',
  bootLoaderOutcome: '/run/trivet-boot-loader.json',
};

export const devicePaths: DevicePaths =
  packageDirectory === null
    ? { ...appliancePaths, ...(fileSlots !== null && pathsOfFileSlots(fileSlots)) }
    : pathsOfPackage(path.join(packageDirectory, '../..'), packageDirectory);

/** Whether files take the place of the partitions: on a local node, or after a package's installation. */
export const hasFileSlots = fileSlots !== null || packageDirectory !== null;

/** @param version the directory of a version in the installation's directory `library` */
export function pathsOfPackage(library: string, version = 'current'): DevicePaths {
  const slots = path.join(library, 'slots');
  return {
    ...appliancePaths,
    ...pathsOfFileSlots(slots),
    imageFacts: path.resolve(library, version, 'image.json'),
    notes: path.join(slots, 'notes'),
    powerRequests: { ...appliancePaths.powerRequests, reboot: packageRestartRequest },
    lastOutcome: '/run/trivet/update.json',
  };
}

/** Slots in files have the names and the content of a machine's partitions. */
export function pathsOfFileSlots(directory: string) {
  return {
    partitions: directory,
    bootPartition: path.join(directory, 'boot'),
    slot: path.join(directory, 'running'),
    kernelCommandLine: path.join(directory, 'command-line'),
    efiVariables: path.join(directory, 'efivars'),
  } satisfies Partial<DevicePaths>;
}

/** Actions that need a real machine. Tests replace them. */
export interface DeviceActions {
  remountBootPartition(mode: 'rw' | 'ro'): void;
  /** Drops the kernel's disk caches, so that the next read comes from the disk. */
  dropCaches(): void;
}

export interface Device {
  readonly image: ImageFacts;
  readonly slot: Slot;
  readonly paths: DevicePaths;
  readonly actions: DeviceActions;
}

/**
 * Null if the running system is not a Trivet image, for example in a checkout.
 * @throws `UpdateError` if it is a Trivet image whose facts are damaged.
 */
export function readImageFacts(paths: DevicePaths = devicePaths): ImageFacts | null {
  const text = orNull(() => readFileSync(paths.imageFacts, 'utf8'));
  if (text === null) return null;
  try {
    return imageSchema.parse(JSON.parse(text));
  } catch (cause) {
    throw new UpdateError('device', `${paths.imageFacts} is damaged: build the image again.`, { cause });
  }
}

/**
 * Returns null if this machine does not run a Trivet image, or if the image is damaged. `status` reports the
 * damage.
 */
export function readImageFactsIfValid(): ImageFacts | null {
  return orNull(readImageFacts);
}

/** @throws `UpdateError` if the image's facts are missing or damaged, or the running slot is unknown. */
export function readDevice(paths: DevicePaths = devicePaths, actions = realActions(paths)): Device {
  const image = readImageFacts(paths);
  if (image === null) {
    throw new UpdateError(
      'device',
      `This machine does not run a Trivet image or package: ${paths.imageFacts} is missing.`,
    );
  }
  return { image, slot: readSlot(paths), paths, actions };
}

function readSlot(paths: DevicePaths): Slot {
  const text = readOrEmpty(paths.slot).trim();
  if (text === 'a' || text === 'b') return text;
  throw new UpdateError(
    'device',
    `${paths.slot} does not say which slot runs: the initrd has not written it.`,
  );
}

/** The partition's path, such as `/dev/trivet/root-b`. */
export function partitionFile(device: Pick<Device, 'paths'>, name: string): string {
  return path.join(device.paths.partitions, name);
}

export function otherSlot(slot: Slot): Slot {
  return slot === 'a' ? 'b' : 'a';
}

function realActions(paths: DevicePaths): DeviceActions {
  // The folder is always writable, and the caches belong to the whole computer.
  if (hasFileSlots) return { remountBootPartition: () => {}, dropCaches: () => {} };
  return {
    remountBootPartition: (mode) => {
      const run = spawnSync('mount', ['-o', `remount,${mode}`, paths.bootPartition], { encoding: 'utf8' });
      if (run.status === 0) return;
      const reason = run.error?.message ?? run.stderr.trim();
      throw new UpdateError(
        'device',
        `The boot partition ${paths.bootPartition} cannot be mounted ${mode === 'rw' ? 'writable' : 'read-only again'}: ${reason}`,
      );
    },
    // The kernel drops only pages that are already on the disk and that no process has mapped.
    dropCaches: () => writeFileSync('/proc/sys/vm/drop_caches', '1'),
  };
}
