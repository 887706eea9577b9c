/**
 * Installs an update into the inactive slot. That slot's kernel image is removed first and written last. This
 * order keeps the machine bootable at all times, even after a power cut in the middle of a step.
 */

import { createHash, randomUUID } from 'node:crypto';
import { createReadStream, existsSync, readdirSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import { protocol } from '../../base/protocol.ts';
import { spentBuffers } from '../../base/spent-buffers.ts';
import {
  makeStartable,
  removeDurably,
  resetBiosTries,
  sizeOfFiles,
  withSecondAttempt,
  withWritableBootPartition,
  writeBootFile,
  writeKernelImage,
  writeSlots,
} from './boot-partition.ts';
import { bootFilesDirectory, entriesDirectory, kernelImagesOf, readBootState } from './boot-state.ts';
import { copiesName, encodeCopies, isCopy } from './copies/copy-format.ts';
import { decideInstall, type InstallObservation } from './decide.ts';
import { type Device, otherSlot, partitionFile, type Slot } from './device.ts';
import { partOf, type UpdatePart } from './format.ts';
import { readingFile } from './kernel-image.ts';
import { requireAddons } from './lacking-addons.ts';
import { replaceSlotNote, writeSlotNote } from './notes.ts';
import { type OpenedUpdate, openUpdate } from './open-update.ts';
import { claimOtherSlot } from './other-slot/claim-slot.ts';
import type { UpdateStep } from './other-slot/keep-images.ts';
import { beginTrial, cancelTrial } from './pi-firmware/trial.ts';
import { requireNextBootCount } from './pi-firmware/trial-state.ts';
import { unpackedFiles } from './pi-firmware/unpack-kernel.ts';
import { type MachineUse, readRelease, requireCompatible } from './require-compatible.ts';
import { sha256OfStart, sizeOfDevice, writeDifferences } from './slot-writer.ts';
import { markStaged, stagedName } from './switch-slot.ts';
import { UpdateError } from './update-error.ts';
import type { UpdateSource } from './update-file.ts';

export interface InstallOptions {
  readonly retry: boolean;
  /** Give the version no tries yet (`arm-slot.ts`). */
  readonly isStaged?: boolean | undefined;
  /** The keys in PEM, one of which must have signed the update. Default: the key of the running image. */
  readonly publicKeys?: readonly string[];
  /** Asked for each addon whose programs the update lacks. Default: none is enabled. */
  readonly isAddonEnabled?: (addon: string) => Promise<boolean>;
  /** Default: a member of a site with this protocol, without features and drivers. */
  readonly use?: MachineUse;
  /** Called with full sentences that tell the user what happens. */
  readonly tell: (sentence: string) => void;
  /** Called before the other slot is overwritten, and when it is ready for the restart. Must not reject. */
  readonly before?: (step: UpdateStep) => Promise<void>;
  /**
   * Saves what the trial compares with. It is called before the slot can start, because from then on a power
   * cut begins the trial. Must not reject.
   */
  readonly noteCondition?: (() => Promise<void>) | undefined;
}

export interface InstallOutcome {
  /** `running`: the version already runs, so nothing was done. `installed`: the next start tries it. */
  readonly kind: 'running' | 'installed' | 'staged';
  readonly version: string;
}

export interface InstallStep {
  readonly name: string;
  readonly run: () => Promise<void>;
}

const tries = 3;

/**
 * Checks the update, then installs it.
 * @param place the path of a file or partition, or another source
 * @throws `UpdateError`. With the code `damaged` or `device`, the other slot may be incomplete. With any
 *   other code, nothing was changed.
 */
export async function installUpdate(
  place: string | UpdateSource,
  device: Device,
  {
    retry,
    isStaged = false,
    tell,
    before,
    noteCondition,
    isAddonEnabled,
    use = { siteProtocol: protocol, features: [], drivers: [] },
    publicKeys = [device.image.publicKey],
  }: InstallOptions,
): Promise<InstallOutcome> {
  const update = await openUpdate(place, publicKeys, device);
  try {
    const { version } = update.manifest;
    const decision = decideInstall(update.manifest, await observe(device, retry));
    if (decision.kind === 'running') return { kind: 'running', version };
    if (decision.kind === 'pending') {
      // The installation is the operator's now, so no rollout may disarm it.
      replaceSlotNote(device.paths, null);
      return { kind: 'installed', version };
    }
    if (device.image.bootChain === 'pi-firmware') requireNextBootCount(device);
    tell(`Version ${version} is for this machine. Reading it once before anything is changed.`);
    await update.checkWhole();
    requireCompatible(await readRelease(update), use);
    if (isAddonEnabled) await requireAddons(device, update, isAddonEnabled);
    await before?.('overwrite');
    await using claim = await claimOtherSlot(device);
    tell(`Writing version ${version} to slot ${otherSlot(device.slot)}.`);
    for (const step of planSteps(device, update, { noteCondition, isStaged })) await step.run();
    await claim.close();
    await before?.('restart');
    return { kind: isStaged ? 'staged' : 'installed', version };
  } finally {
    await update.close();
  }
}

async function observe(device: Device, retry: boolean): Promise<InstallObservation> {
  const slot = otherSlot(device.slot);
  const { bavail, bsize } = await statfs(device.paths.bootPartition);
  const given = sizeOfFiles([...kernelImagesOf(device, slot), ...bootFilesOf(device, slot)]);
  return {
    image: device.image,
    boot: readBootState(device),
    rootBytes: sizeOfDevice(partitionFile(device, `root-${slot}`)),
    verityBytes: sizeOfDevice(partitionFile(device, `verity-${slot}`)),
    bootPartitionBytes: bavail * bsize + given,
    clusterBytes: bsize,
    retry,
  };
}

function bootFilesOf(device: Device, slot: Slot): readonly string[] {
  const directory = bootFilesDirectory(device, slot);
  if (!existsSync(directory)) return [];
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map((entry) => path.join(entry.parentPath, entry.name));
}

/** Returns the steps of the installation, in order. Each step is durable before the next one begins. */
export function planSteps(
  device: Device,
  update: OpenedUpdate,
  { noteCondition = async () => {}, isStaged }: Pick<InstallOptions, 'noteCondition' | 'isStaged'> = {},
): readonly InstallStep[] {
  const slot = otherSlot(device.slot);
  const { manifest } = update;
  const [root, verity, kernel] = (['root', 'verity', 'kernel'] as const).map((kind) =>
    partOf(manifest, kind),
  ) as [UpdatePart, UpdatePart, UpdatePart];
  const [rootFile, verityFile] = [
    partitionFile(device, `root-${slot}`),
    partitionFile(device, `verity-${slot}`),
  ];
  const entries = entriesDirectory(device);
  const files = manifest.parts.filter((part) => part.kind === 'file');
  const filesDirectory = bootFilesDirectory(device, slot);
  const onBootPartition = (work: () => Promise<void> | void) => () => withWritableBootPartition(device, work);
  const isCounted = device.image.bootChain === 'systemd-boot';
  const countedName = isStaged ? stagedName(slot) : `trivet-${slot}+${tries}.efi`;
  const image = path.join(entries, isCounted ? countedName : `trivet-${slot}.efi`);
  let firstSector: Uint8Array = new Uint8Array();
  const steps: InstallStep[] = [
    {
      name: 'remove the kernel image of the slot',
      run: async () => {
        await withSecondAttempt(device, () =>
          removeDurably([...kernelImagesOf(device, slot), filesDirectory]),
        );
        if (isStaged) writeSlotNote(device.paths, { kind: 'staged', version: manifest.version });
        else replaceSlotNote(device.paths, null);
      },
    },
    {
      name: 'write the root',
      run: async () => void (await writeDifferences(rootFile, update.content(root))),
    },
    {
      name: 'write the hash tree',
      run: async () => void (await writeDifferences(verityFile, update.content(verity))),
    },
    {
      name: 'read the root and the hash tree back',
      run: async () => {
        device.actions.dropCaches();
        await requireWritten(rootFile, root);
        await requireWritten(verityFile, verity);
      },
    },
    { name: 'note the condition of the machine', run: noteCondition },
    {
      name: 'write the device trees',
      run: onBootPartition(async () => {
        for (const part of files)
          await writeBootFile(path.join(filesDirectory, part.path), update.content(part));
      }),
    },
    ...(isCopy(manifest)
      ? [{ name: 'keep the signed head', run: () => keepHead(device, update, filesDirectory) }]
      : []),
    {
      name: 'write the kernel image',
      run: onBootPartition(async () => {
        resetBiosTries(device);
        firstSector = await writeKernelImage(image, update.content(kernel));
      }),
    },
    {
      name: 'read the boot files back',
      run: async () => {
        device.actions.dropCaches();
        for (const part of files) await requireFile(path.join(filesDirectory, part.path), part);
        await requireFile(image, kernel, firstSector);
      },
    },
    {
      name: 'make the kernel image startable',
      run: onBootPartition(() => makeStartable(image, firstSector)),
    },
  ];
  const stage = { name: 'take the tries away', run: () => markStaged(device, slot) };
  switch (device.image.bootChain) {
    case 'systemd-boot':
      return steps;
    case 'u-boot': {
      // An earlier trial may have tries left, which must be gone before the kernel image can start.
      if (isStaged) return steps.toSpliced(-1, 0, stage);
      const begin = () => writeSlots(device, { good: device.slot, trial: slot, id: randomUUID() });
      return [...steps, { name: 'begin the trial', run: onBootPartition(begin) }];
    }
    case 'pi-firmware':
      return [
        { name: 'cancel an earlier trial', run: () => cancelTrial(device) },
        ...steps,
        {
          name: 'unpack the kernel image',
          run: onBootPartition(() => unpack(device, image, filesDirectory)),
        },
        isStaged ? stage : { name: 'begin the trial', run: () => beginTrial(device) },
      ];
  }
}

/** A machine that has got its version as a copy can then make the same copy. */
async function keepHead(device: Device, update: OpenedUpdate, directory: string): Promise<void> {
  const signed = await update.asSignedCopy?.();
  if (signed === undefined) return;
  await withWritableBootPartition(device, () =>
    writeBootFile(path.join(directory, copiesName), Readable.from([encodeCopies([signed])])),
  );
}

/** Copies sections of the kernel image to their own files, and reads these back. */
async function unpack(device: Device, image: string, directory: string): Promise<void> {
  for (const { name, offset, sizeBytes } of readingFile(image, unpackedFiles)) {
    const section = () => createReadStream(image, { start: offset, end: offset + sizeBytes - 1 });
    const hash = createHash('sha256');
    for await (const piece of section()) hash.update(piece as Buffer);
    const file = path.join(directory, name);
    await writeBootFile(file, section());
    device.actions.dropCaches();
    await requireFile(file, { sha256: hash.digest('hex') });
  }
}

async function requireWritten(file: string, part: UpdatePart): Promise<void> {
  if ((await sha256OfStart(file, part.sizeBytes)) === part.sha256) return;
  throw badDisk(file);
}

/** @param start the first bytes of the part, if they are not in the file yet. */
async function requireFile(
  file: string,
  part: Pick<UpdatePart, 'sha256'>,
  start: Uint8Array = new Uint8Array(),
): Promise<void> {
  const hash = createHash('sha256').update(start);
  const spend = spentBuffers('major');
  for await (const piece of createReadStream(file, { start: start.length })) {
    hash.update(piece as Buffer);
    spend((piece as Buffer).length);
  }
  if (hash.digest('hex') !== part.sha256) throw badDisk(file);
}

function badDisk(file: string): UpdateError {
  return new UpdateError(
    'device',
    `Data written to ${file} reads back differently: the disk is failing. The running version is untouched; replace the disk.`,
  );
}
