/**
 * Starts a single machine. Waits until its agent answers and reports that the running slot is good. A slot is
 * the part of the disk that holds one version.
 */

import { askStatus } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { Machine, type MachineOptions } from '../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../runtime/admin/protocol.ts';
import type { RecipeImage } from '../recipe-images.ts';

/** Long, because the machine may be emulated without KVM, and other work runs beside it. */
const healthyLimitSeconds = 1800;
/** The time between two checks. It is short compared with the boot time that is measured. */
const pauseMilliseconds = 200;
const memoryMebibytes = 512;

/**
 * @returns the seconds from power-on until the agent is healthy. If this takes longer than
 *   `healthyLimitSeconds`, rejects with an error that contains the last status and the console.
 */
export async function startAlone(
  subject: RecipeImage,
  directory: string,
  options: Partial<MachineOptions> = {},
): Promise<number> {
  const machine = await Machine.create({
    name: subject.name,
    directory,
    image: subject.image,
    memoryMebibytes,
    direct: false,
    diskBytes: 2 * 1024 ** 3,
    networkSocket: null,
    macAddress: '52:54:00:00:00:01',
    ...options,
  });
  try {
    const startedAt = performance.now();
    await machine.powerOn();
    await untilHealthy(machine, subject.version);
    return (performance.now() - startedAt) / 1000;
  } finally {
    await machine.close();
  }
}

/**
 * Waits until the system reports itself as good, and the agent also answers a request for the status of the
 * cluster.
 */
async function untilHealthy(machine: Machine, version: string): Promise<void> {
  let last = '';
  const report = (): string => `last status: ${last}\n${machine.report()}`;
  const what = `${machine.name} runs version ${version} in slot a, the slot is good, and the agent answers`;
  await waitUntil({ what, limitSeconds: healthyLimitSeconds, pauseMilliseconds, report }, async () => {
    const system = (await machine.request('update.status')) as SystemStatus;
    last = JSON.stringify(system);
    const isGood = system.slot === 'a' && system.state === 'good' && system.version === version;
    return isGood && (await askStatus(machine)) !== null ? true : null;
  });
}
