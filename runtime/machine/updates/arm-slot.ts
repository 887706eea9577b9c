/**
 * A rollout stages a version: it is complete in the other slot, but has no tries. Arming gives it its tries
 * just before the planned restart, so that no other restart starts it.
 */
import { compareVersions } from '../../base/version-order.ts';
import { readBootState } from './boot-state.ts';
import type { Device } from './device.ts';
import { replaceSlotNote } from './notes.ts';
import { markForTrial, markStaged } from './switch-slot.ts';
import { UpdateError } from './update-error.ts';

/**
 * @param noteContacts runs before the slot can start, and must not reject
 * @throws `UpdateError` `device`
 */
export async function armSlot(
  device: Device,
  version: string,
  noteContacts: () => Promise<void>,
): Promise<void> {
  const { running, other } = readBootState(device);
  const isStaged = other.state === 'staged' && other.version === version;
  // The agent can write the note, so the note alone must not bring an older version back.
  if (!isStaged || running.state !== 'good' || compareVersions(version, device.image.version) <= 0)
    throw new UpdateError('device', `Version ${version} does not wait in the other slot.`);
  await noteContacts();
  await markForTrial(device, other.slot);
  replaceSlotNote(device.paths, { kind: 'armed', version });
}

/** Leaves a version alone that an operator has installed. */
export async function disarmSlot(device: Device, version: string): Promise<void> {
  const { other } = readBootState(device);
  if (other.state !== 'trial' || !other.isOfRollout || other.version !== version) return;
  replaceSlotNote(device.paths, { kind: 'staged', version });
  await markStaged(device, other.slot);
}
