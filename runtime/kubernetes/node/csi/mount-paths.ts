/**
 * Prepares and removes the paths at which drivers mount. The agent never opens a mounted path, because its
 * server may hang. It reads the kernel's list of mounts instead.
 */

import {
  lstatSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { namesIn } from '../../../base/files/optional-files.ts';
import { attachmentName } from '../../controllers/csi/demands.ts';
import { parseMounts } from '../stats/machine/disks.ts';
import type { CsiOptions } from './options.ts';
import { type CsiVolume, hashOf, pluginPath } from './plan-volume.ts';
import type { MountRecord } from './records.ts';

const mode = 0o750;
/** A kubelet's description of a volume, beside its mount. Some drivers read it. */
const description = 'vol_data.json';

export class MountPaths {
  readonly #options: CsiOptions;

  constructor(options: CsiOptions) {
    this.#options = options;
  }

  whole(below: string): string {
    return path.join(this.#options.directories.kubelet, below);
  }

  /** Some drivers stage a volume in a directory below the path, which counts too. */
  isMounted(below: string): boolean {
    return this.#mountsIn(below).length > 0;
  }

  /** The path must not be mounted. */
  exists(below: string): boolean {
    return lstatSync(this.whole(below), { throwIfNoEntry: false }) !== undefined;
  }

  /** A few drivers publish a symbolic link. The path must not be mounted. */
  isLink(below: string): boolean {
    return lstatSync(this.whole(below), { throwIfNoEntry: false })?.isSymbolicLink() === true;
  }

  async prepareStaging({ isBlock, source }: CsiVolume, staging: string): Promise<void> {
    if (this.isMounted(staging)) return;
    await this.#make(staging);
    if (!isBlock) this.#describe(staging, { driverName: source.driver, volumeHandle: source.volumeHandle });
  }

  /** The driver creates the target itself. */
  async prepareTarget(volume: CsiVolume): Promise<void> {
    const { target, source, name, pod, persistent } = volume;
    const { nodeName } = this.#options;
    await this.#make(path.dirname(target));
    if (!volume.isBlock)
      return this.#describe(target, {
        attachmentID: attachmentName(volume.uniqueName, nodeName),
        driverName: source.driver,
        nodeName,
        specVolID: name,
        volumeHandle: source.volumeHandle,
        volumeLifecycleMode: persistent === null ? 'Ephemeral' : 'Persistent',
      });
    // Backup tools look for the device here.
    const link = `pods/${pod.metadata?.uid}/volumeDevices/kubernetes.io~csi/${name}`;
    await this.#make(path.dirname(link));
    if (!this.exists(link)) symlinkSync(this.whole(target), this.whole(link));
  }

  /** Unmounts without the driver. */
  async unmount(below: string): Promise<void> {
    for (const one of this.#mountsIn(below).toReversed())
      await this.#options.ask({ operation: 'unmount', path: this.whole(one) });
  }

  /**
   * Removes a path that is no longer mounted. Files in it were meant for the volume, but never reached it.
   * So they are moved aside.
   */
  async remove({ path: below, isInline }: MountRecord): Promise<void> {
    const { ask, log, clock } = this.#options;
    const source = this.whole(below);
    if (this.isMounted(below)) throw new Error(`the driver has left ${source} mounted`);
    if (!isInline && this.#hasFiles(source)) {
      const target = this.whole(`${pluginPath}/lost+found/${clock.wallNow()}-${hashOf(below).slice(0, 8)}`);
      await ask({ operation: 'makeDirectory', path: path.dirname(target), mode });
      await ask({ operation: 'move', source, target });
      log.warn({ source, target }, 'files lay in place of a CSI volume, and were moved');
    }
    await ask({ operation: 'remove', path: source });
    const parent = path.dirname(source);
    rmSync(path.join(parent, description), { force: true });
    const isShared = path.basename(parent) === 'staging';
    if (!isShared && this.exists(path.dirname(below)) && namesIn(parent).length === 0) rmdirSync(parent);
  }

  /** The agent may lack the right to list the directory, but it may remove an empty one. */
  #hasFiles(directory: string): boolean {
    try {
      rmdirSync(directory);
      return false;
    } catch (error) {
      const { code = '' } = error as NodeJS.ErrnoException;
      if (!['ENOTEMPTY', 'ENOENT', 'ENOTDIR'].includes(code)) throw error;
      return code === 'ENOTEMPTY';
    }
  }

  #mountsIn(below: string): readonly string[] {
    const { directories, mountPoints = readMountPoints } = this.#options;
    const root = realpathSync(directories.kubelet);
    return mountPoints()
      .filter((point) => `${point}/`.startsWith(`${root}/${below}/`))
      .map((point) => path.relative(root, point));
  }

  async #make(below: string): Promise<void> {
    await this.#options.ask({ operation: 'makeDirectory', path: this.whole(below), mode });
  }

  #describe(below: string, fields: object): void {
    const file = this.whole(path.join(path.dirname(below), description));
    if (!lstatSync(file, { throwIfNoEntry: false })?.size) writeFileSync(file, JSON.stringify(fields));
  }
}

function readMountPoints(): readonly string[] {
  return parseMounts(readFileSync('/proc/self/mountinfo', 'latin1')).map(({ labels }) => labels.mountpoint);
}
