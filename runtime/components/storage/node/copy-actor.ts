/** Carries out the steps of `plan-copy.ts`. */

import { pause } from '../../../base/clock.ts';
import type { AskHelper } from '../../../base/helper.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { TrashContext } from '../../../kubernetes/node/volumes/trash.ts';
import type { ComponentContext } from '../../component.ts';
import { copyOn } from '../arbiter.ts';
import { isDetached } from '../device.ts';
import { titleOf } from '../volume-object.ts';
import { CopyChecks } from './copy-checks.ts';
import { CopyFolder } from './copy-folder.ts';
import { DeviceHistory } from './device-history.ts';
import { Drbd } from './drbd.ts';
import { requireRoom } from './free-space.ts';
import type { Links } from './links.ts';
import type { ObservedCopy, Step } from './observed-copy.ts';
import { PermitGate } from './permit-gate.ts';
import { needsForce } from './plan-copy.ts';
import type { Records } from './records.ts';
import { type Directories, VolumeMount } from './volume-mount.ts';

const resizeMilliseconds = 5_000;
const pollMilliseconds = 100;

/** The parts that all copies of a node share. */
export interface StorageNode extends Pick<ComponentContext, 'clock' | 'log' | 'signal'> {
  readonly name: string;
  readonly clusterId: string;
  readonly directories: Directories & { readonly run: string };
  readonly records: Records;
  readonly links: Links;
  readonly ask: AskHelper;
  readonly isOnline: (node: string) => boolean;
  readonly hasQuorum: () => boolean;
}

export function trashOf({ directories, ask, log }: StorageNode): TrashContext {
  return { podsDirectory: directories.pods, ask, log };
}

export class CopyActor {
  readonly drbd: Drbd;
  readonly folder: CopyFolder;
  readonly mount: VolumeMount;
  readonly history: DeviceHistory;
  readonly permits: PermitGate;
  readonly checks: CopyChecks;
  readonly #node: StorageNode;
  readonly #name: string;
  #ownDetaches = 0;

  constructor(node: StorageNode, name: string, minor: number) {
    const { directories, ask, clock } = node;
    this.#node = node;
    this.#name = name;
    this.drbd = new Drbd(minor, directories.run, ask);
    this.folder = new CopyFolder(trashOf(node), name);
    this.mount = new VolumeMount(directories, name, ask);
    this.history = new DeviceHistory(`${this.mount.point}.failed`, clock.now);
    this.permits = new PermitGate(clock, () => this.drbd.state());
    this.checks = new CopyChecks(node, name, this);
  }

  /** Rises before each abort, each removal of the device, and each forced unmount. */
  get ownDetaches(): number {
    return this.#ownDetaches;
  }

  async act(step: Step, seen: ObservedCopy, volume: ApiObject): Promise<void> {
    const { drbd, folder, mount, checks } = this;
    const { records, ask } = this.#node;
    const { record, device, files } = seen;
    const { wantedBytes } = record;
    switch (step.kind) {
      case 'record':
        if (await records.store(volume, step.record)) checks.noteStored(seen, step.record);
        return;
      case 'promote':
        if (!(await records.store(volume, step.record))) return;
        checks.noteStored(seen, step.record);
        return await drbd.promote(device !== null && needsForce(seen, device));
      case 'invalidate':
        if (await records.store(volume, step.record)) await checks.overwrite();
        return;
      case 'makeFiles':
        return await this.#makeFiles(seen, volume);
      case 'growFiles':
        await requireRoom(trashOf(this.#node), folder.directory(), wantedBytes - (files?.bytes ?? 0));
        return await drbd.growFiles(folder.directory(), wantedBytes).finally(() => folder.forget());
      case 'removeFiles':
        return await this.#replace(seen);
      case 'saveRecord':
        return await this.#save(seen, volume);
      case 'saveSuccessors':
        return await folder.save({ ...files!, title: titleOf(volume), successors: record });
      case 'attach':
        return await this.#attach(seen, volume);
      case 'connect':
        return await this.#connect(seen);
      case 'disconnect':
        return await this.#disconnect();
      case 'mount':
        return await checks.mount(seen);
      case 'repair':
        return await checks.repair(seen);
      case 'stopPods':
        this.#ownDetaches += 1;
        await mount.killPods(drbd.minor);
        return await mount.unmount(drbd.minor);
      case 'growFileSystem':
        await this.#growDevice(seen);
        await ask({ operation: 'growFileSystem', path: mount.point, sizeBytes: wantedBytes });
        await records.store(volume, { ...record, fileSystemBytes: wantedBytes });
        return;
      case 'demote':
        return await this.demote();
      case 'takeDown':
        return await this.takeDown();
    }
  }

  async demote(): Promise<void> {
    await this.mount.unmount(this.drbd.minor);
    await this.drbd.demote();
  }

  /** Stops a writer as a power cut would. It also works while another step hangs on the frozen device. */
  async abort(): Promise<void> {
    this.#ownDetaches += 1;
    await this.mount.killPods(this.drbd.minor);
    await this.permits.whileClosed(() => this.drbd.abort());
  }

  async takeDown(): Promise<void> {
    if (this.drbd.state()?.isPrimary) {
      await this.abort();
      await this.demote();
    }
    this.#ownDetaches += 1;
    await this.permits.whileClosed(() => this.drbd.remove());
    this.folder.forget();
  }

  /** Removes the device and the mount point. The files stay. */
  async release(): Promise<void> {
    await this.takeDown();
    await this.mount.remove();
  }

  /** The kernel takes the new size only when the peer has answered with its own. */
  async #growDevice({ record }: ObservedCopy): Promise<void> {
    const { clock, signal } = this.#node;
    await this.drbd.resize(record.copies.length > 1);
    const end = clock.now() + resizeMilliseconds;
    while (this.drbd.sizeBytes() < record.wantedBytes) {
      if (clock.now() >= end || signal.aborted)
        throw new Error('the other copy has not confirmed the new size');
      await pause(clock, pollMilliseconds, signal);
    }
  }

  async #replace({ record }: ObservedCopy): Promise<void> {
    await this.release();
    await this.folder.discard({ reason: 'replaced', record: `revision ${record.revision} of ${this.#name}` });
    this.history.reset();
  }

  async #makeFiles(seen: ObservedCopy, volume: ApiObject): Promise<void> {
    const { wantedBytes, phase, generation } = seen.record;
    await this.#replace(seen);
    const directory = this.folder.begin();
    await requireRoom(trashOf(this.#node), directory, wantedBytes);
    await this.drbd.create(directory, wantedBytes, phase === 'blank' || generation === 0 ? this.#name : null);
    await this.#save(seen, volume);
  }

  #save({ node, record, origin }: ObservedCopy, volume: ApiObject): Promise<void> {
    return this.folder.save({ id: copyOn(record, node)?.id ?? 0, origin, title: titleOf(volume), record });
  }

  async #attach(seen: ObservedCopy, volume: ApiObject): Promise<void> {
    const { node, record, origin, hasFailed } = seen;
    const verdict = this.history.verdict();
    if (verdict !== '' && copyOn(record, node)?.state !== 'current') throw new Error(verdict);
    if (hasFailed && record.origin === origin) {
      // This write makes sure that no decision from before the failure can call the copy current.
      if (!(await this.#node.records.store(volume, record))) return;
    }
    await this.checks.checkRoot(seen, this.folder.directory());
    this.history.clearFailure();
    await this.drbd.attach(this.folder.directory());
  }

  /** Without a connection, a disk that has just failed looks like one that `abort` has detached. */
  async #disconnect(): Promise<void> {
    const ownDetaches = this.#ownDetaches;
    await this.drbd.disconnect();
    // The kernel lists a secondary device without disk and connection as unconfigured.
    const disk = this.drbd.state()?.disk ?? 'Diskless';
    if (this.#ownDetaches === ownDetaches && isDetached(disk)) this.history.noteFailure();
  }

  async #connect({ record, hasRightLink }: ObservedCopy): Promise<void> {
    const { links, hasQuorum } = this.#node;
    this.history.connect(hasRightLink);
    // The peer may have refused the secret, because somebody has deleted the key.
    if (hasRightLink && hasQuorum()) await links.readKey();
    const link = links.of(this.#name, record);
    if (link === null) throw new Error('the node of the other copy has no address');
    await this.drbd.connect(link);
  }
}
