/** Stages, publishes, unpublishes and unstages volumes. The caller holds the volume's lock. */

import { messageOf } from '../../../base/message-of.ts';
import type { CSIDriverSpec } from '../../api/schemas/generated/types/api-storage-v1.ts';
import { volumeNameOf } from '../../controllers/csi/demands.ts';
import { ConfigError } from '../container/config-error.ts';
import { unless } from '../engine/cri-error.ts';
import type { PodTokens } from '../pods/read-sources.ts';
import type { VolumeContext } from '../volumes/volume-context.ts';
import { readSecret, readTokens } from './credentials.ts';
import { csiMethods } from './csi-api.ts';
import { type Driver, isFinalError } from './driver.ts';
import type { MountPaths } from './mount-paths.ts';
import { attributesOf, type CsiVolume, capabilityOf, groupToApply } from './plan-volume.ts';
import type { MountRecord, MountRecords } from './records.ts';

export interface Publication {
  readonly volume: CsiVolume;
  readonly context: Pick<VolumeContext, 'api' | 'ask' | 'warn'>;
  readonly driver: Driver;
  readonly spec: CSIDriverSpec | null;
  /** The result of the attachment. */
  readonly publishContext: Readonly<Record<string, string>>;
}

export class Mounts {
  /** The volumes whose drivers cannot grow them while they stay staged or published. */
  readonly cannotGrow = new Set<string>();
  readonly #records: MountRecords;
  readonly #paths: MountPaths;
  readonly #tokens: PodTokens;
  /** By path: the run of the driver that has last confirmed the mount. */
  readonly #confirmed = new Map<string, Driver>();

  constructor(records: MountRecords, paths: MountPaths, tokens: PodTokens) {
    this.#records = records;
    this.#paths = paths;
    this.#tokens = tokens;
  }

  /** If a mount has disappeared, a container would write to the node's own disk. */
  isPresent(below: string): boolean {
    const mark = this.#records.markOf(below);
    return mark !== null && (mark === 'plain' || this.#paths.isMounted(below));
  }

  /** A driver that has restarted may have to repair its mounts, for example those of FUSE. */
  isConfirmed(below: string, driver: Driver): boolean {
    return this.#confirmed.get(below) === driver;
  }

  async publish(publication: Publication): Promise<void> {
    const { volume, context, driver, spec, publishContext } = publication;
    const { source, target } = volume;
    const record = this.#records.at(target);
    if (record === null) throw new Error('its pod has ended');
    const isNew = !this.isPresent(target);
    // A pod with a `nodeName` has not passed the scheduler's check.
    if (isNew && volume.persistent?.spec?.accessModes?.includes('ReadWriteOncePod') && this.#isShared(record))
      throw new ConfigError(
        'volume uses the ReadWriteOncePod access mode and is already in use by another pod',
      );
    const staging =
      driver.features.has('stage') && !record.isInline && (await this.#stage(publication, record));
    const secrets = await readSecret(context.api, source.nodePublishSecretRef);
    const tokens = await readTokens(this.#tokens, volume.pod, spec);
    const inSecrets = spec?.serviceAccountTokenInSecrets === true;
    if (isNew) await this.#paths.prepareTarget(volume);
    await this.#attempt(record, () =>
      driver.call(csiMethods.publish, {
        volumeId: source.volumeHandle,
        publishContext,
        stagingPath: staging ? driver.pathOf(staging) : '',
        path: driver.pathOf(target),
        capability: capabilityOf(volume, driver.features),
        readonly: volume.isReadOnly,
        secrets: { ...secrets, ...(inSecrets ? tokens : {}) },
        volumeContext: { ...attributesOf(volume, spec), ...(inSecrets ? {} : tokens) },
      }),
    );
    // In a plain directory, the pod would write to the node's own disk, and lose these files when it ends.
    const needsMount = isNew && !record.isInline && !volume.isReadOnly && !volume.isBlock;
    if (!this.#paths.isMounted(target) && !this.#paths[needsMount ? 'isLink' : 'exists'](target))
      throw new ConfigError(
        `the driver ${driver.name} has mounted nothing at ${driver.pathOf(target)}: its pod must mount the node's ${driver.pathOf('pods')} with mountPropagation Bidirectional`,
      );
    // A driver that publishes again may have written new files, such as a renewed certificate.
    if (isNew || (spec?.requiresRepublish && record.isInline)) await this.#applyGroup(publication, record);
    this.#confirm(target, driver);
  }

  /**
   * Undoes the call that a record stands for.
   * @param driver null to unmount without it
   * @param isDeleted resolves with whether no PersistentVolume has the volume any more
   */
  async undo(record: MountRecord, driver: Driver | null, isDeleted: () => Promise<boolean>): Promise<void> {
    this.#records.unmark(record.path);
    this.#confirmed.delete(record.path);
    if (driver === null) await this.#paths.unmount(record.path);
    else {
      const method = record.pod === '' ? csiMethods.unstage : csiMethods.unpublish;
      const request = { volumeId: record.handle, path: driver.pathOf(record.path) };
      if ((await unless('notFound', driver.call(method, request))) === null) {
        // The driver may find the volume again, and then has to write its caches.
        if (this.#paths.isMounted(record.path) && !record.isInline && !(await isDeleted()))
          throw new Error(
            `the CSI driver ${driver.name} cannot find the volume ${record.handle}, which is still mounted: if its storage is gone, delete its PersistentVolume`,
          );
        await this.#paths.unmount(record.path);
      }
    }
    if (this.#records.ofVolume(volumeNameOf(record)).length <= 1)
      this.cannotGrow.delete(volumeNameOf(record));
    await this.#paths.remove(record);
    this.#records.remove(record);
  }

  /** Two PersistentVolumes can name one volume, which is staged only once. */
  stagingOf(record: MountRecord): MountRecord | null {
    return this.#records.ofVolume(volumeNameOf(record)).find(({ pod }) => pod === '') ?? null;
  }

  /** @returns the staging path */
  async #stage(
    { volume, context, driver, publishContext }: Publication,
    ofPod: MountRecord,
  ): Promise<string> {
    const record = this.stagingOf(ofPod) ?? { ...ofPod, pod: '', path: volume.staging, isCalled: false };
    if (this.isPresent(record.path) && this.isConfirmed(record.path, driver)) return record.path;
    const secrets = await readSecret(context.api, volume.source.nodeStageSecretRef);
    await this.#paths.prepareStaging(volume, record.path);
    await this.#attempt(record, () =>
      driver.call(csiMethods.stage, {
        volumeId: record.handle,
        publishContext,
        stagingPath: driver.pathOf(record.path),
        capability: capabilityOf(volume, driver.features),
        secrets,
        volumeContext: volume.source.volumeAttributes,
      }),
    );
    this.#confirm(record.path, driver);
    return record.path;
  }

  /** A call needs no undoing if the driver has clearly refused it every time. */
  async #attempt(record: MountRecord, call: () => Promise<unknown>): Promise<void> {
    if (!record.isCalled) await this.#records.put({ ...record, isCalled: true });
    try {
      await call();
    } catch (error) {
      if (!record.isCalled && isFinalError(error) && !this.#paths.isMounted(record.path))
        this.#records.refuse(record);
      throw error;
    }
  }

  #isShared(record: MountRecord): boolean {
    return this.#records
      .ofVolume(volumeNameOf(record))
      .some(({ pod, path }) => pod !== '' && pod !== record.pod && this.#records.markOf(path) !== null);
  }

  #confirm(below: string, driver: Driver): void {
    const isMounted = this.#paths.isMounted(below);
    if (!isMounted && this.#records.markOf(below) === 'mounted')
      throw new Error(`its mount has disappeared, and ${driver.name} has not repaired it: delete the pod`);
    this.#records.mark(below, isMounted ? 'mounted' : 'plain');
    this.#confirmed.set(below, driver);
  }

  /** Spares the files of other running pods, because databases depend on the modes that they set. */
  async #applyGroup({ volume, context, driver, spec }: Publication, record: MountRecord): Promise<void> {
    const group = groupToApply(volume, spec, driver.features);
    if (group === null) return;
    const onRootMismatch =
      this.#isShared(record) || volume.pod.spec?.securityContext?.fsGroupChangePolicy === 'OnRootMismatch';
    await context
      .ask({ operation: 'shareWithGroup', path: this.#paths.whole(volume.target), group, onRootMismatch })
      // Many NFS servers do not let root change owners.
      .catch((error: unknown) => context.warn(`fsGroup was not applied: ${messageOf(error)}`));
  }
}
