/** Connects the parts of CSI on a node, and releases the volumes of pods that have ended. */

import { type Clock, timeOf } from '../../../base/clock.ts';
import { type Problem, problemOf, thisNode } from '../../../base/problems/problem.ts';
import type { PersistentVolume, Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';
import { resources } from '../../client/object-ref.ts';
import { volumeNameOf } from '../../controllers/csi/demands.ts';
import { ConfigError } from '../container/config-error.ts';
import type { Registration } from '../devices/registration-server.ts';
import { eventTeller } from '../events.ts';
import { podPathsOf } from '../pods/paths.ts';
import { PodTokens } from '../pods/read-sources.ts';
import { Semaphore } from '../pods/semaphore.ts';
import type { FsStats } from '../stats/fs-stats.ts';
import { SlowReadings } from '../stats/slow-readings.ts';
import type { ProvidedVolume, VolumeContext } from '../volumes/volume-context.ts';
import { Chores } from './chores.ts';
import { csiMethods, usageUnits } from './csi-api.ts';
import type { Driver } from './driver.ts';
import { Drivers } from './drivers.ts';
import { MountPaths } from './mount-paths.ts';
import { Mounts } from './mounts.ts';
import { reportDrivers, reportVolumes } from './node-objects.ts';
import type { CsiOptions } from './options.ts';
import { type CsiVolume, planVolume } from './plan-volume.ts';
import { type CsiParts, PodVolume } from './pod-volume.ts';
import { type MountRecord, MountRecords } from './records.ts';
import { VolumeLocks } from './volume-locks.ts';
import { waitBriefly } from './waiting.ts';

/** The Node and the CSINode can be deleted, or restored from a backup. */
const everyMilliseconds = 30_000;
const maxProblems = 5;

const byDriver = new WeakMap<Driver, SlowReadings<FsStats>>();

export class NodeCsi {
  readonly #parts: CsiParts;
  readonly #paths: MountPaths;
  readonly #tokens: PodTokens;
  readonly #byTarget = new Map<string, PodVolume>();

  constructor(options: CsiOptions) {
    const records = new MountRecords(options);
    const turns = new Semaphore(1);
    const report = (): Promise<void> =>
      reportVolumes(options, records).catch((error: unknown) =>
        error instanceof ApiError && error.reason === 'Conflict' ? report() : Promise.reject(error),
      );
    this.#paths = new MountPaths(options);
    this.#tokens = new PodTokens(options.api, options.clock.now);
    this.#parts = {
      ...options,
      records,
      drivers: new Drivers(options, () => this.#catchUp()),
      mounts: new Mounts(records, this.#paths, this.#tokens),
      locks: new VolumeLocks(),
      chores: new Chores(options),
      tell: eventTeller({ ...options, client: options.api }),
      reportVolumes: () => turns.take(report),
    };
    this.#catchUp();
  }

  register(registration: Registration, removed: AbortSignal): Promise<void> {
    return this.#parts.drivers.register(registration, removed);
  }

  /** @param persistent null for an inline volume */
  async provide(
    context: VolumeContext,
    ofPod: Volume,
    persistent: PersistentVolume | null,
  ): Promise<ProvidedVolume> {
    const { drivers, clock, records } = this.#parts;
    const volume = planVolume(context.pod, ofPod, persistent);
    const record = records.at(volume.target);
    if (record !== null && volumeNameOf(record) !== volume.uniqueName)
      throw new ConfigError(
        `the pod has two CSI volumes named "${volume.name}", which would share a directory: rename its inline volume, or delete the pod if its PersistentVolume was replaced`,
      );
    const one = this.#byTarget.get(volume.target) ?? new PodVolume(this.#parts, context, volume);
    this.#byTarget.set(volume.target, one);
    one.volume = volume;
    // The containers of a running pod have their mounts already.
    if (context.occasion !== 'refresh') await one.provide();
    return {
      kind: volume.isBlock ? 'device' : 'remote',
      path: this.#paths.whole(volume.target),
      isReadOnly: volume.isReadOnly || ofPod.persistentVolumeClaim?.readOnly === true,
      isRevocable: true,
      measure: () => measureVolume(drivers.find(volume.source.driver), volume, clock),
    };
  }

  /** Resolves when the pod's volumes are unpublished. They are unstaged in the background. */
  async release(uid: string, isWanted = (_: MountRecord) => true): Promise<void> {
    const { records, ask, directories } = this.#parts;
    for (const [target, one] of this.#byTarget) {
      if (one.volume.pod.metadata?.uid !== uid) continue;
      one.close();
      this.#byTarget.delete(target);
    }
    this.#tokens.forget(uid);
    const own = records.all().filter((one) => one.pod === uid && isWanted(one));
    if (own.length === 0) return;
    // The mounts for `subPath` would keep the device busy.
    const { parts } = podPathsOf(directories, { metadata: { uid } });
    await ask({ operation: 'remove', path: parts, unmount: true });
    const unpublish = (record: MountRecord) =>
      waitBriefly(
        this.#parts,
        this.#undo(record).then(() => this.#unstageLater(record)),
        `the CSI driver ${record.driver} is still unmounting its volume: see the log of the driver's pod`,
      );
    await Promise.all(own.map(unpublish));
  }

  /** Lets drivers write their caches while the network still works. Inline volumes would lose their data. */
  async shutDown(uid: string): Promise<void> {
    const own = this.#parts.records.all().filter(({ pod }) => pod === uid);
    await this.release(uid, ({ isInline }) => !isInline);
    await Promise.all(own.map((record) => this.#unstage(record)));
    if (own.some(({ isListed }) => isListed)) await this.#parts.reportVolumes();
  }

  /** A drain ends with its last pod. Its replacement would wait for the disk until this node is back. */
  async releaseUnused(): Promise<void> {
    const { records, reportVolumes } = this.#parts;
    const staged = records.all().filter(({ pod }) => pod === '');
    await Promise.allSettled([
      reportVolumes(),
      ...staged.map((record) => this.#unstage(record).then(reportVolumes)),
    ]);
  }

  problems(): readonly Problem[] {
    const { chores, nodeName } = this.#parts;
    const failing = chores.failures().map(([purpose, error]) =>
      problemOf('CsiFailing', thisNode, {
        key: `CsiFailing/${nodeName}/${purpose}`,
        title: `This node cannot ${purpose}.`,
        advice: `It keeps trying: ${JSON.stringify(error)}.`,
        redactedTitle: `This node cannot ${purpose}.`,
      }),
    );
    return failing.slice(0, maxProblems);
  }

  #catchUp(): void {
    const { chores, drivers, records } = this.#parts;
    const work = () => reportDrivers(this.#parts, drivers);
    chores.add({ purpose: 'report its CSI drivers', work, everyMilliseconds });
    this.#reportLater();
    for (const record of records.all()) if (record.pod === '') this.#unstageLater(record);
  }

  #reportLater(): void {
    const { chores, reportVolumes: work } = this.#parts;
    chores.add({ purpose: 'report its CSI volumes', work, everyMilliseconds });
  }

  #unstageLater(record: MountRecord): void {
    this.#parts.chores.add({
      purpose: `release the volume ${record.handle} of ${record.driver}`,
      work: () => this.#unstage(record).then(() => this.#reportLater()),
    });
  }

  async #unstage(record: MountRecord): Promise<void> {
    const staging = this.#parts.mounts.stagingOf(record);
    if (staging !== null) await this.#undo(staging, `after ${record.pod}`);
  }

  /** A volume stays staged for as long as a pod has a record of it. */
  #undo(wanted: MountRecord, occasion = ''): Promise<void> {
    const { locks, records, mounts, drivers } = this.#parts;
    const name = volumeNameOf(wanted);
    return locks.run(name, `undo ${wanted.path} ${occasion}`, async () => {
      const record = records.at(wanted.path);
      if (record === null || (record.pod === '' && records.ofVolume(name).length > 1)) return;
      const driver = record.isCalled ? await drivers.findOwner(record.driver) : null;
      await mounts.undo(record, driver, () => this.#isDeleted(record));
    });
  }

  async #isDeleted({ driver, handle }: MountRecord): Promise<boolean> {
    const { items } = await this.#parts.master.list({ ...resources.persistentVolumes, namespace: '' });
    return !items.some(
      ({ metadata, spec }) =>
        spec?.csi?.driver === driver && spec.csi.volumeHandle === handle && !metadata.deletionTimestamp,
    );
  }
}

/** Asks drivers how full their volumes are. A driver that hangs delays only its own measurements. */
async function measureVolume(
  driver: Driver | null,
  { source, target }: CsiVolume,
  clock: Clock,
): Promise<FsStats | null> {
  if (!driver?.features.has('stats')) return null;
  const readings = byDriver.get(driver) ?? new SlowReadings<FsStats>(clock.now);
  byDriver.set(driver, readings);
  return await readings.get(source.volumeHandle, async () => {
    const request = { volumeId: source.volumeHandle, path: driver.pathOf(target) };
    const { usage } = await driver.call(csiMethods.stats, request);
    const bytes = usage.find(({ unit }) => unit === usageUnits.bytes);
    const inodes = usage.find(({ unit }) => unit === usageUnits.inodes);
    if (bytes === undefined) throw new Error('the driver does not know the size');
    return {
      time: timeOf(clock.wallNow()),
      // For a block device, drivers give only the total. It must not look full.
      availableBytes: bytes.available + bytes.used === 0 ? bytes.total : bytes.available,
      capacityBytes: bytes.total,
      usedBytes: bytes.used,
      inodesFree: inodes?.available ?? 0,
      inodes: inodes?.total ?? 0,
      inodesUsed: inodes?.used ?? 0,
    };
  });
}
