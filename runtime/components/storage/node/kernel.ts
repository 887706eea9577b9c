/** Checks whether this machine can keep copies. */
import { readTextIfPresent } from '../../../base/files/durable.ts';
import { existsSync } from '../../../base/host/files.ts';

/** Its creation makes systemd load DRBD. The kernel's handler expects its socket there. */
export const runDirectory = '/run/trivet/storage';
const handler = '/usr/lib/trivet/drbd-handler';

export const lacksDrbd =
  'This node cannot keep replicated volumes: they need a machine that runs a Trivet image, such as those of trivet boot.';

export function hasPrograms(): boolean {
  return ['/usr/lib/drbd/drbdsetup-84', handler, '/sys/fs/cgroup/cgroup.controllers'].every(existsSync);
}

/** Returns a full sentence; null if the kernel is ready. */
export function whyKernelWaits(): string | null {
  const used = readTextIfPresent('/sys/module/drbd/parameters/usermode_helper')?.trim();
  if (used === handler) return null;
  return used === undefined
    ? 'The kernel module drbd is not loaded yet. If this lasts, see trivet logs.'
    : 'Another program has loaded the kernel module drbd: remove it from the modules of the recipe, or remove that program.';
}
