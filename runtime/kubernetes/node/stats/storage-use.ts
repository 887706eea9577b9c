/** Measures file systems, volumes and logs, in the form of a kubelet's summary. */

import { type Clock, timeOf } from '../../../base/clock.ts';
import { readdir, statfs } from '../../../base/host/async-files.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { podPathsOf } from '../pods/paths.ts';
import { diskUse } from '../pressure/disk-use.ts';
import type { ProvidedVolume } from '../volumes/volume-context.ts';
import type { FsStats } from './fs-stats.ts';
import type { StatsSources } from './pod-records.ts';
import { SlowReadings } from './slow-readings.ts';

export interface VolumeStats extends FsStats {
  readonly name: string;
  readonly pvcRef?: { readonly name: string; readonly namespace: string };
}

export class StorageUse {
  readonly #clock: Clock;
  readonly #readings: SlowReadings<FsStats>;
  /** A user's own path may be on a server that hangs. That must not stop the other measurements. */
  readonly #foreign: SlowReadings<FsStats>;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#readings = new SlowReadings(clock.now);
    this.#foreign = new SlowReadings(clock.now);
  }

  async ofFileSystem(path: string): Promise<FsStats> {
    const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(path);
    return {
      time: timeOf(this.#clock.wallNow()),
      availableBytes: bavail * bsize,
      capacityBytes: blocks * bsize,
      usedBytes: (blocks - bfree) * bsize,
      inodesFree: ffree,
      inodes: files,
      inodesUsed: files - ffree,
    };
  }

  /** Leaves out host paths and block devices, as a kubelet does, and NFS, whose server may hang. */
  async ofVolumes(sources: StatsSources, pod: Pod, which: 'all' | 'claims'): Promise<readonly VolumeStats[]> {
    const { namespace = '', name: podName } = pod.metadata ?? {};
    const all = (pod.spec?.volumes ?? []).map(
      async ({ name, hostPath, ephemeral, persistentVolumeClaim }) => {
        const claim = ephemeral ? `${podName}-${name}` : persistentVolumeClaim?.claimName;
        const provided = sources.volumesOf(pod).get(name);
        if (!provided || hostPath || (which === 'claims' && !claim)) return [];
        const stats = await this.#ofVolume(sources, provided);
        return stats ? [{ ...stats, name, ...(claim && { pvcRef: { name: claim, namespace } }) }] : [];
      },
    );
    return (await Promise.all(all)).flat();
  }

  /**
   * Returns null for a volume that cannot have `minBytes`. Counting files keeps the disk busy, so this counts
   * them only if the figures of the file system cannot tell.
   */
  async ofLargeVolume(sources: StatsSources, provided: ProvidedVolume, minBytes: number, sizeBytes: number) {
    const { kind, path, measure } = provided;
    if (measure !== undefined || kind !== 'path') return await this.#ofVolume(sources, provided);
    const whole = await this.#foreign.get(path, () => this.ofFileSystem(path));
    // The volume has its own file system or a quota, or it is larger than its disk.
    if (whole === null || whole.capacityBytes <= sizeBytes) return whole;
    return whole.usedBytes < minBytes ? null : await this.#ofVolume(sources, provided);
  }

  ofLogs({ directories }: StatsSources, pod: Pod, container: string): Promise<FsStats | null> {
    const path = `${podPathsOf(directories, pod).logs}/${container}`;
    return this.#readings.get(path, async () => ({
      ...(await this.ofFileSystem(path)),
      usedBytes: await diskUse(path),
      inodesUsed: (await readdir(path)).length,
    }));
  }

  async #ofVolume(
    { directories, ask }: StatsSources,
    { kind, path, isRevocable, measure }: ProvidedVolume,
  ): Promise<FsStats | null> {
    if (measure !== undefined) return await measure();
    if (kind === 'device' || kind === 'remote') return null;
    if (isRevocable || !path.startsWith(`${directories.pods}/`))
      return this.#foreign.get(path, () => this.ofFileSystem(path));
    return this.#readings.get(path, async () => {
      const { bytes = 0, files = 0 } = await ask({ operation: 'measure', path });
      return { ...(await this.ofFileSystem(path)), usedBytes: bytes, inodesUsed: files };
    });
  }
}
