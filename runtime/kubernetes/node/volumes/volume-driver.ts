/** Connects the node agent with addons that mount the volumes of their own provisioner. */
import type { PersistentVolume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { provisionerAnnotation } from '../../controllers/volumes/local-class.ts';

export interface VolumeDriver {
  /**
   * Mounts a volume, and returns its directory. It stays mounted until all holders have closed it, and no pod
   * has it in the kubelet's layout.
   * @throws VolumeNotReady
   */
  readonly open: (volumeName: string, holder: string) => Promise<string>;
  readonly close: (volumeName: string, holder: string) => void;
  /**
   * False if the driver has stopped the volume since the holder opened it. Reads and writes may then have
   * reported a false success. The driver kills pods first, but other holders must ask after their work.
   */
  readonly hasStayedOpen: (volumeName: string, holder: string) => boolean;
  /** Called when the machine shuts down, after its pods have ended. */
  readonly shutDown: () => Promise<void>;
}

/** The volume is expected soon, so the caller tries again without a back-off. */
export class VolumeNotReady extends Error {
  override readonly name = 'VolumeNotReady';
}

export class VolumeDrivers {
  readonly #byProvisioner = new Map<string, VolumeDriver>();

  register(provisioner: string, driver: VolumeDriver): void {
    this.#byProvisioner.set(provisioner, driver);
  }

  async open({ metadata }: PersistentVolume, holder: string): Promise<string> {
    const driver = this.#byProvisioner.get(metadata?.annotations?.[provisionerAnnotation] ?? '');
    if (driver === undefined)
      throw new Error('the addon storage does not run on this node yet: see "trivet addons"');
    return await driver.open(metadata?.name ?? '', holder);
  }

  close(volumeName: string, holder: string): void {
    for (const driver of this.#byProvisioner.values()) driver.close(volumeName, holder);
  }

  hasStayedOpen(volumeName: string, holder: string): boolean {
    return [...this.#byProvisioner.values()].some((driver) => driver.hasStayedOpen(volumeName, holder));
  }

  async shutDown(): Promise<void> {
    for (const driver of this.#byProvisioner.values()) await driver.shutDown();
  }
}
