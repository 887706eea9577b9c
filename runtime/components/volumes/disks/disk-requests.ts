/** Answers an operator's requests about the disks of Trivet that this machine has, but does not use. */

import type { ValidParams } from '../../../admin/methods.ts';
import { AdminRefusal } from '../../../admin/server.ts';
import { statSync } from '../../../base/host/files.ts';
import { addOrder, readUnusedDisks, type UnusedDisk } from '../../../machine/disks/disk-orders.ts';
import { diskPaths } from '../../../machine/disks/disk-paths.ts';
import type { Acceptance } from '../../storage/accept.ts';
import type { DiskNode } from './disk-node.ts';
import { isConfirmed } from './requests.ts';

export function listUnused(): { readonly disks: readonly UnusedDisk[] } {
  return { disks: readUnusedDisks(diskPaths) };
}

export function orderErasure(
  { name, clusterName }: DiskNode,
  { uuid, confirm }: ValidParams<'disks.erase'>,
): Acceptance {
  const { description } = requireUnused(name, uuid);
  const isDone = isConfirmed(clusterName, confirm);
  if (isDone) addOrder(diskPaths, { kind: 'erase', uuid });
  const sentence = isDone
    ? `${name} erases ${description} at its next start: trivet reboot --node ${name}`
    : `All data on ${description} of ${name} would be lost.`;
  return { isDone, cluster: clusterName, sentences: [sentence] };
}

export function orderUnlocking(
  { name, clusterName }: DiskNode,
  { uuid, recoveryKey: key }: ValidParams<'disks.unlock'>,
): Acceptance {
  const { description } = requireUnused(name, uuid);
  // `existsSync` asks for access to the device, which the agent's `DevicePolicy` denies.
  if (!statSync(diskPaths.encryptedData, { throwIfNoEntry: false }))
    throw new AdminRefusal(
      'refused',
      `${name} cannot keep a key safe: connect the disk to a machine with data.encrypt.`,
    );
  addOrder(diskPaths, { kind: 'unlock', uuid, key });
  const sentence = `${name} opens ${description} at its next start: trivet reboot --node ${name}`;
  return { isDone: true, cluster: clusterName, sentences: [sentence] };
}

function requireUnused(node: string, uuid: string): UnusedDisk {
  const disk = listUnused().disks.find((one) => one.uuid === uuid);
  if (disk) return disk;
  throw new AdminRefusal(
    'notFound',
    `${node} has no unused disk with this UUID: "trivet status" on a machine names its own.`,
  );
}
