/** Gives one pod one CSI volume, and keeps it published and at its full size while the pod runs. */

import { messageOf } from '../../../base/message-of.ts';
import type { CSIDriverSpec } from '../../api/schemas/generated/types/api-storage-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { attachmentName } from '../../controllers/csi/demands.ts';
import { bytesOf } from '../container/resources.ts';
import type { TellEvent } from '../events.ts';
import { isOutage } from '../status/status-writer.ts';
import type { VolumeContext } from '../volumes/volume-context.ts';
import { VolumeNotReady } from '../volumes/volume-driver.ts';
import type { Chore, Chores } from './chores.ts';
import { type Driver, isFinalError } from './driver.ts';
import type { Drivers } from './drivers.ts';
import { growVolume } from './grow-volume.ts';
import type { Mounts } from './mounts.ts';
import { requireFreeDisk } from './node-objects.ts';
import type { CsiOptions } from './options.ts';
import { type CsiVolume, requireMode } from './plan-volume.ts';
import type { MountRecords } from './records.ts';
import type { VolumeLocks } from './volume-locks.ts';
import { poll, waitBriefly } from './waiting.ts';

export interface CsiParts extends CsiOptions {
  readonly drivers: Drivers;
  readonly records: MountRecords;
  readonly mounts: Mounts;
  readonly locks: VolumeLocks;
  readonly chores: Chores;
  readonly tell: TellEvent;
  /** Resolves when the Node lists all recorded volumes as in use. */
  readonly reportVolumes: () => Promise<void>;
}

const republishMilliseconds = 60_000;
const growthMilliseconds = 15_000;
/** gRPC's code for a node that has no room for another attachment. */
const resourceExhausted = 8;

export class PodVolume {
  readonly #parts: CsiParts;
  readonly #context: VolumeContext;
  readonly #chores: readonly Chore[];
  /** The options of a PersistentVolume can be corrected while its pod waits. */
  volume: CsiVolume;
  #knownBytes: number;
  #isClosed = false;

  constructor(parts: CsiParts, context: VolumeContext, volume: CsiVolume) {
    this.#parts = parts;
    this.#context = context;
    this.volume = volume;
    this.#knownBytes = bytesOf(volume.persistent?.spec?.capacity?.storage);
    const { namespace, name, uid } = volume.pod.metadata ?? {};
    const title = `the volume ${volume.name} of the pod ${namespace}/${name} (${uid})`;
    this.#chores = [
      { purpose: `renew ${title}`, work: () => this.#renew(), everyMilliseconds: republishMilliseconds },
      { purpose: `grow ${title}`, work: () => this.#grow(), everyMilliseconds: growthMilliseconds },
    ];
    for (const chore of this.#chores) parts.chores.add(chore, chore.everyMilliseconds);
  }

  /** A volume that is mounted already needs neither its driver nor a quorum. */
  async provide(): Promise<void> {
    const parts = this.#parts;
    const { source, target } = this.volume;
    const slow = `the CSI driver ${source.driver} is still working on it: if this lasts, see the log of its pod`;
    const warn = (error: unknown) => void (isOutage(error) || this.#context.warn(messageOf(error)));
    if (parts.mounts.isPresent(target)) {
      await waitBriefly(parts, this.#renew(), slow).catch(warn);
      // A driver that repairs a mount unmounts it first.
      if (parts.mounts.isPresent(target)) return;
    }
    const driver = await poll(parts, async () => this.#requireDriver());
    const spec = await parts.drivers.specOf(source.driver);
    requireMode(this.volume, spec);
    await waitBriefly(parts, (await this.#beginPublishing(driver, spec)).done, slow);
    // The application is better off with the old size than with no volume. The chore reports a failure.
    await waitBriefly(parts, this.#grow(), slow).catch(() => {});
  }

  close(): void {
    this.#isClosed = true;
    for (const { purpose } of this.#chores) this.#parts.chores.remove(purpose);
  }

  #requireDriver(): Driver {
    const { driver: name } = this.volume.source;
    const driver = this.#parts.drivers.find(name);
    if (driver !== null) return driver;
    throw new VolumeNotReady(
      `driver name ${name} not found in the list of registered CSI drivers: install it, or check its pod on the node ${this.#parts.nodeName}`,
    );
  }

  async #renew(): Promise<void> {
    const { drivers, mounts, records } = this.#parts;
    const { source, target } = this.volume;
    const driver = drivers.find(source.driver);
    if (driver === null || records.markOf(target) === null) return;
    const spec = await drivers.specOf(source.driver);
    if (spec?.requiresRepublish || !mounts.isConfirmed(target, driver))
      await (await this.#beginPublishing(driver, spec)).done;
  }

  /** The Node lists the volume before the attachment is read. So it cannot be detached after that check. */
  async #beginPublishing(
    driver: Driver,
    spec: CSIDriverSpec | null,
  ): Promise<{ readonly done: Promise<void> }> {
    const { records, mounts, reportVolumes } = this.#parts;
    const { volume } = this;
    const isInline = volume.persistent === null;
    const needsAttachment = !isInline && spec?.attachRequired !== false;
    const known = records.at(volume.target);
    const isListed = needsAttachment || volume.isExclusive;
    const isUnguarded = volume.isExclusive && !needsAttachment;
    // A node that waits here lists nothing, so it keeps no other node waiting.
    if (known === null && isUnguarded) await poll(this.#parts, () => requireFreeDisk(this.#parts, volume));
    if (!this.#isClosed && (known === null || (isListed && !known.isListed)))
      await records.put({
        driver: volume.source.driver,
        handle: volume.source.volumeHandle,
        path: volume.target,
        pod: volume.pod.metadata?.uid ?? '',
        isInline,
        isListed,
        isCalled: known?.isCalled ?? false,
      });
    if (isListed) await reportVolumes();
    if (isUnguarded) await this.#requireOnlyUser();
    const publishContext = needsAttachment ? await poll(this.#parts, () => this.#readAttachment(spec)) : {};
    const publication = { volume, context: this.#context, driver, spec, publishContext };
    return { done: this.#locked('publish', () => mounts.publish(publication)) };
  }

  /**
   * Another node may have listed the disk at the same moment, or taken it while this machine was off. Each
   * node lists the disk before this check, so at least one of the two sees the other.
   */
  async #requireOnlyUser(): Promise<void> {
    const { records, mounts, reportVolumes } = this.#parts;
    const { volume } = this;
    if (records.ofVolume(volume.uniqueName).some(({ path }) => mounts.isPresent(path))) return;
    await requireFreeDisk(this.#parts, volume).catch(async (error: unknown) => {
      // Step back, so that the nodes do not wait for each other. After a call, the disk may be mounted.
      const isUntouched = records
        .ofVolume(volume.uniqueName)
        .every(({ pod, isCalled }) => pod !== '' && !isCalled);
      const own = records.at(volume.target);
      if (error instanceof VolumeNotReady && isUntouched && own !== null) {
        records.remove(own);
        await reportVolumes();
      }
      throw error;
    });
  }

  async #readAttachment(spec: CSIDriverSpec | null): Promise<Readonly<Record<string, string>>> {
    const { master, nodeName, drivers } = this.#parts;
    const { uniqueName } = this.volume;
    // The controller takes a volume from this list before it deletes the attachment.
    const { status } = await master.get({ ...resources.nodes, namespace: '', name: nodeName });
    const isListed = status?.volumesAttached?.some((one) => one.name === uniqueName);
    const name = attachmentName(uniqueName, nodeName);
    const found = await master.find({ ...resources.volumeAttachments, namespace: '', name });
    const { attached, attachmentMetadata = {}, attachError } = found?.status ?? {};
    if (isListed && attached && found?.metadata.deletionTimestamp === undefined) return attachmentMetadata;
    const message = `it is not attached to this node yet: ${attachError?.message ?? 'see "kubectl get volumeattachments"'}`;
    if (attachError?.errorCode !== resourceExhausted || !spec?.nodeAllocatableUpdatePeriodSeconds)
      throw new VolumeNotReady(message);
    // With the corrected limit, the pod's replacement gets another node.
    await drivers.refreshLimit(this.#requireDriver());
    this.#context.endPod?.('VolumeAttachmentLimitExceeded', 'Node has reached its volume attachment limit');
    throw new Error(message);
  }

  async #grow(): Promise<void> {
    const { drivers, records, mounts, tell, nodeName } = this.#parts;
    const { volume } = this;
    const driver = drivers.find(volume.source.driver);
    if (!driver?.features.has('expand') || volume.persistent === null || volume.isReadOnly) return;
    await this.#locked('grow', async () => {
      const record = records.at(volume.target);
      if (record === null || records.markOf(volume.target) === null) return;
      if (mounts.cannotGrow.has(volume.uniqueName)) return;
      const staging = mounts.stagingOf(record)?.path ?? null;
      const growth = { volume, driver, staging, knownBytes: this.#knownBytes };
      const size = await growVolume(this.#parts, growth).catch((error: unknown) => {
        // The specification forbids a repetition. (spec.md: NodeExpandVolume Errors)
        if (!isFinalError(error) || error.code !== 'failedPrecondition') throw error;
        mounts.cannotGrow.add(volume.uniqueName);
        throw new Error(
          `${error.message}. It is tried again only after all its pods on this node have ended`,
        );
      });
      if (size === null) return;
      this.#knownBytes = bytesOf(size);
      const message = `MountVolume.NodeExpandVolume succeeded for volume "${volume.name}" ${nodeName}`;
      tell(volume.pod, { type: 'Normal', reason: 'FileSystemResizeSuccessful', message });
    }).catch((error: unknown) => {
      if (!isOutage(error))
        tell(volume.pod, { type: 'Warning', reason: 'VolumeResizeFailed', message: messageOf(error) });
      throw error;
    });
  }

  #locked(operation: string, work: () => Promise<void>): Promise<void> {
    const { uniqueName, target } = this.volume;
    return this.#parts.locks.run(uniqueName, `${operation} ${target}`, async () => {
      if (this.#isClosed) throw new Error('its pod has ended');
      await work();
    });
  }
}
