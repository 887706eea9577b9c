/** The mounted file system of one volume, and the pods that have it. Nothing here reads the device. */

import path from 'node:path';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { type AskHelper, HelperError, type HelperRequest } from '../../../base/helper.ts';
import { existsSync, readFileSync, statSync, writeFileSync } from '../../../base/host/files.ts';
import { localVolumePath } from '../../../kubernetes/node/volumes/kubelet-layout.ts';
import { mountsFolder } from './folders.ts';

export interface Directories {
  readonly pods: string;
  readonly kubelet: string;
}

type MountOptions = Pick<
  Extract<HelperRequest, { operation: 'mountReplica' }>,
  'formatIfBlank' | 'ifDataMissing'
>;

const drbdMajor = 147;

/** Resolves with false if the helper reports damage. */
export function isSound(answer: Promise<unknown>): Promise<boolean> {
  return answer.then(
    () => true,
    (error: unknown) => {
      if (error instanceof HelperError && error.code === 'EUCLEAN') return false;
      throw error;
    },
  );
}

export class VolumeMount {
  readonly point: string;
  readonly #name: string;
  readonly #directories: Directories;
  readonly #ask: AskHelper;
  readonly #root: string;
  #lastUser: string | undefined;

  /** @param root the directory that contains `proc` and `sys`. Only tests set it. */
  constructor(directories: Directories, volumeName: string, ask: AskHelper, root = '') {
    this.point = path.join(directories.pods, mountsFolder, volumeName);
    this.#name = volumeName;
    this.#directories = directories;
    this.#ask = ask;
    this.#root = root;
  }

  isMounted(): boolean {
    const { dev = 0 } = statSync(this.point, { throwIfNoEntry: false }) ?? {};
    return ((dev >>> 8) & 0xfff) === drbdMajor;
  }

  /** After an error, ext4 refuses all writes, but may still list the mount as writable. */
  hasErrors(minor: number): boolean {
    return Number(readTextIfPresent(`${this.#root}/sys/fs/ext4/drbd${minor}/errors_count`)) > 0;
  }

  isUsed(): boolean {
    if (this.#lastUser === undefined || !this.#isUsedBy(this.#lastUser)) [this.#lastUser] = this.#users();
    return this.#lastUser !== undefined;
  }

  /** Returns false if the file system is damaged. */
  async mount(minor: number, how: MountOptions): Promise<boolean> {
    await this.remove();
    await this.#ask({ operation: 'makeDirectory', path: this.point, mode: 0o700 });
    return await isSound(this.#ask({ operation: 'mountReplica', path: this.point, minor, ...how }));
  }

  /** Pods get a folder of the file system, because databases refuse a directory that has `lost+found`. */
  dataDirectory(): string {
    return path.join(this.point, 'data');
  }

  /**
   * When this resolves, no process of the pods executes another instruction of its own. It finds the pods by
   * their mounts, because their directories may be on the disk that has just failed.
   */
  async killPods(minor: number): Promise<void> {
    const start = path.join(this.#directories.kubelet, 'pods/');
    const points = this.#mountPoints(minor).filter((point) => point.startsWith(start));
    const uids = new Set(points.map((point) => point.slice(start.length).split('/')[0]));
    const parents = ['/kubepods', '/kubepods/burstable', '/kubepods/besteffort'];
    const groups = [...uids].flatMap((uid) => parents.map((parent) => `${parent}/pod${uid}`));
    for (const group of groups.filter((one) => existsSync(`${this.#root}/sys/fs/cgroup${one}`)))
      await this.#ask({ operation: 'makeCgroup', path: group, settings: { 'cgroup.kill': '1' } });
  }

  /** Also removes the mount points. Only that ends the mounts that other namespaces have copied. */
  async unmount(minor: number): Promise<void> {
    const { pods, kubelet } = this.#directories;
    const points = this.#mountPoints(minor).filter(
      (point) => point.startsWith(`${pods}/`) || point.startsWith(`${kubelet}/`),
    );
    for (const point of new Set(points.toReversed()))
      await this.#ask({ operation: 'remove', path: point, unmount: true });
    // containerd creates missing directories. A file here keeps a late container from getting an empty one.
    if (points.includes(this.point)) writeFileSync(this.point, '');
  }

  async remove(): Promise<void> {
    await this.#ask({ operation: 'remove', path: this.point, unmount: true });
  }

  #mountPoints(minor: number): readonly string[] {
    return readFileSync(`${this.#root}/proc/self/mountinfo`, 'utf8')
      .split('\n')
      .map((line) => line.split(' '))
      .flatMap(([, , device, , point = '']) => (device === `${drbdMajor}:${minor}` ? point : []));
  }

  #users(): readonly string[] {
    return namesIn(path.join(this.#directories.kubelet, 'pods')).filter((uid) => this.#isUsedBy(uid));
  }

  #isUsedBy(uid: string): boolean {
    return existsSync(path.join(this.#directories.kubelet, 'pods', uid, localVolumePath(this.#name, false)));
  }
}
