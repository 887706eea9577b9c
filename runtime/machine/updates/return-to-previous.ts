/**
 * Returns a machine to the version in its other slot, at the request of its agent. The request names no slot
 * and no file, so it can only start an older version that has already passed its trial here.
 */

import { compareVersions } from '../../base/version-order.ts';
import { readBootState } from './boot-state.ts';
import { explainUnreadableData } from './data-formats.ts';
import type { Device } from './device.ts';
import { noteLeftVersion, readLeftVersion, replaceSlotNote } from './notes.ts';
import type { ReturnRequest } from './offered-update.ts';
import { findOtherRoot } from './other-slot/find-root.ts';
import { SlotBlocks } from './repair/slot-blocks.ts';
import { markFailed, switchToOtherSlot } from './switch-slot.ts';
import { UpdateError } from './update-error.ts';

/** @throws `UpdateError` `noReturn`, with a clause as its message, or `device` */
export async function returnToPrevious(device: Device, request: ReturnRequest): Promise<void> {
  if (request.step === 'discard') return await discard(device, request.from);
  const { version } = device.image;
  const obstacle =
    request.from === version ? explainNoReturn(device, request.features) : `it runs version ${version}`;
  if (obstacle !== null) throw new UpdateError('noReturn', obstacle);
  if (request.step === 'verify') {
    if (isOtherSlotIntact(device)) return;
    throw new UpdateError('noReturn', 'the other slot is damaged');
  }
  await switchToOtherSlot(device);
  try {
    noteLeftVersion(device.paths, version);
  } catch {
    // The data partition may be full. The rollout's time limit then ends further attempts.
  }
}

function isOtherSlotIntact(device: Device): boolean {
  const other = findOtherRoot(device);
  using blocks = other && new SlotBlocks(other.verity);
  return blocks?.damaged().next().done === true;
}

async function discard(device: Device, version: string): Promise<void> {
  const { running, other } = readBootState(device);
  if (running.state !== 'good' || other.version !== version) return;
  if (other.state === 'trial') await markFailed(device, other.slot);
  if (other.isOfRollout) replaceSlotNote(device.paths, null);
}

/** Returns a clause on why the machine must stay with its version; null if it may return. */
function explainNoReturn(device: Device, features: readonly string[]): string | null {
  const { running, other } = readBootState(device);
  if (running.state !== 'good') return 'its version is on trial';
  if (other.state !== 'good' || other.version === null) return 'the other slot has no good version';
  if (compareVersions(other.version, device.image.version) >= 0) return 'the other slot has no older version';
  if (readLeftVersion(device.paths) === device.image.version)
    return `it has tried that before, and version ${other.version} did not start`;
  return explainUnreadableData(device, features);
}
