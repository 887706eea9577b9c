/** Starts three blank machines of one image, and waits until all report high availability. */
import { Lab } from '../../image/local/qemu/lab/lab.ts';
import { waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { configCredential, emulatedTiming } from '../../image/local/qemu/machine/config-credential.ts';
import type { RecipeImage } from '../recipe-images.ts';

/** Long, because three machines without KVM share the host's cores. */
const formingLimitSeconds = 3600;
const machineCount = 3;

/** @returns the seconds from power-on to high availability. */
export async function formCluster(subject: RecipeImage): Promise<number> {
  const lab = Lab.open({ image: subject.image, firmwareStrings: configCredential(emulatedTiming) });
  try {
    const startedAt = performance.now();
    const machines = await lab.startMachines(machineCount);
    await waitForHa(machines, { limitSeconds: formingLimitSeconds });
    return (performance.now() - startedAt) / 1000;
  } finally {
    await lab.close();
  }
}
