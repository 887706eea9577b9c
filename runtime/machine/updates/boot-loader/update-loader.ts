/**
 * Implements `trivet update boot-loader`. `trivet-boot-loader.service` runs this command at every start if
 * the boot loader on the boot partition differs from the one in the root file system. The command keeps no
 * state, so the next start finishes an update that was interrupted.
 */

import path from 'node:path';
import { readBootState } from '../boot-state.ts';
import type { Device } from '../device.ts';
import { type LastOutcome, noteBootLoaderOutcome } from '../notes.ts';
import { type Copy, decideCopy, findObstacle, type Loader, loaderVersionOf } from './decide.ts';
import { readBootContext, readCopies, readLoader } from './observe.ts';
import { removeTemporaryFile, replaceFile } from './replace-file.ts';

/**
 * Copies the running version's boot loader to the boot partition, and notes the outcome for the status.
 * @param repairUBoot runs instead on a machine with u-boot, which is never replaced
 * @returns null if there is nothing to do: the version is on trial, or the loader is current.
 */
export async function updateBootLoader(
  device: Device,
  repairUBoot: (device: Device) => Promise<LastOutcome | null> = async () => null,
): Promise<LastOutcome | null> {
  if (device.image.bootChain === 'pi-firmware') return null;
  const work = device.image.bootChain === 'u-boot' ? repairUBoot : update;
  const outcome = await work(device).catch((error: Error) => ({
    ok: false,
    message: `The boot loader was not updated: ${error.message.replace(/\.$/, '')}. The next start tries again. If that fails too, check the boot partition on another computer, or replace the disk.`,
  }));
  if (outcome !== null) noteBootLoaderOutcome(device.paths, outcome);
  return outcome;
}

async function update(device: Device): Promise<LastOutcome | null> {
  if (readBootState(device).running.state !== 'good') return null;
  const loader = readLoader(device);
  const copies = readCopies(device, loader);
  const outdated = copies.filter((copy) => decideCopy(copy, loader) === 'outdated');
  const remarks = copies.flatMap((copy) => remarkOn(copy, loader) ?? []);
  if (outdated.length === 0) return remarks.length === 0 ? null : { ok: true, message: remarks.join(' ') };
  const obstacle = findObstacle(loader, outdated, readBootContext(device, loader));
  if (obstacle !== null) {
    return { ok: false, message: `The boot loader ${loader.version} was not installed. ${obstacle}` };
  }
  const fileOf = (name: string): string => path.join(device.paths.bootPartition, name);
  // Remove all temporary files first, because a broken temporary file points to free clusters, which could be
  // given to a new file.
  for (const name of loader.copies) await removeTemporaryFile(device, fileOf(name));
  for (const copy of outdated) await replaceFile(device, fileOf(copy.path), loader.program);
  return { ok: true, message: [`The boot loader ${loader.version} is installed.`, ...remarks].join(' ') };
}

/** Says why a copy is left as it is. Null if it is current or gets replaced. */
function remarkOn(copy: Copy, loader: Loader): string | null {
  switch (decideCopy(copy, loader)) {
    case 'current':
    case 'outdated':
      return null;
    case 'newer':
      return `${copy.path} stays, because its version ${loaderVersionOf(copy.content!)} is newer than ${loader.version}.`;
    case 'foreign':
      return `${copy.path} stays, because it is not systemd-boot.`;
    case 'missing':
      return `${copy.path} is missing, and is not created.`;
  }
}
