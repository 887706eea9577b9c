/**
 * Sets up the volumes of pods, once for each pod, and keeps their files up to date. A volume that no
 * container uses is left out. (pkg/kubelet/volumemanager)
 */

import path from 'node:path';
import { messageOf } from '../../../base/message-of.ts';
import type { Pod, Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from '../container/config-error.ts';
import type { NodeContext } from '../context.ts';
import type { CsiGate } from '../csi/gate.ts';
import { allContainersOf } from '../plan/observed.ts';
import { podPathsOf } from '../pods/paths.ts';
import { StartError } from '../pods/start-error.ts';
import type { PodEnds } from '../pressure/pod-ends.ts';
import { isOutage } from '../status/status-writer.ts';
import type { Neighbours } from './await-predecessors.ts';
import { provideClaim } from './claim-volumes.ts';
import { provideHostPath } from './host-paths.ts';
import { publishPod } from './kubelet-layout.ts';
import { provideNfs } from './nfs-volumes.ts';
import { provideOwnVolume } from './own-volumes.ts';
import { type FileSources, planFiles } from './plan-files.ts';
import { showsObjects } from './source-names.ts';
import type { Occasion, ProvidedVolume, VolumeContext } from './volume-context.ts';
import { type VolumeDrivers, VolumeNotReady } from './volume-driver.ts';
import { hasWrittenFiles, writeFiles } from './write-files.ts';

export interface PodVolumesOptions
  extends Pick<NodeContext, 'api' | 'ask' | 'tell' | 'directories' | 'allocatable'> {
  readonly drivers?: VolumeDrivers | undefined;
  readonly neighbours?: Neighbours;
  readonly csi?: CsiGate | undefined;
  readonly podEnds: Pick<PodEnds, 'evict'>;
  readonly provideImage: (context: VolumeContext, volume: Volume) => Promise<ProvidedVolume>;
  /** Measures the set-up of a volume. */
  readonly timed: (plugin: string, work: Promise<ProvidedVolume>) => Promise<ProvidedVolume>;
}

/** By the name in the pod. */
export type ProvidedVolumes = ReadonlyMap<string, ProvidedVolume>;

export class PodVolumes {
  readonly #options: PodVolumesOptions;
  readonly #byPod = new Map<string, Map<string, ProvidedVolume>>();

  constructor(options: PodVolumesOptions) {
    this.#options = options;
  }

  /** False for a pod that an earlier run of the agent has started, until its first refresh. */
  knows(uid: string): boolean {
    return this.#byPod.has(uid);
  }

  of({ metadata }: Pod): ProvidedVolumes {
    return this.#byPod.get(metadata?.uid ?? '') ?? new Map();
  }

  forget(uid: string): void {
    this.#byPod.delete(uid);
  }

  /** Lets drivers unmount the volumes of a pod whose containers have ended. */
  async release(uid: string): Promise<void> {
    await this.#options.csi?.release(uid);
  }

  /**
   * If one volume fails, the others are still provided.
   * @throws StartError with the reason `FailedMount`. In a refresh, only errors that a retry can cure.
   */
  async provide(pod: Pod, sources: FileSources, occasion: Occasion): Promise<ProvidedVolumes> {
    const uid = pod.metadata?.uid ?? '';
    const provided = this.#byPod.get(uid) ?? (await this.#begin(pod));
    const failures: unknown[] = [];
    for (const volume of usedVolumes(pod)) {
      const context = this.#contextOf(pod, volume, occasion);
      try {
        if (occasion !== 'refresh' && provided.get(volume.name)?.isRevocable) provided.delete(volume.name);
        const make = volume.image ? this.#options.provideImage : setUp;
        const one =
          provided.get(volume.name) ?? (await this.#options.timed(pluginOf(volume), make(context, volume)));
        provided.set(volume.name, one);
        if (one.kind === 'files') await updateFiles(context, volume, sources);
      } catch (error) {
        if (isOutage(error)) failures.push(error);
        else if (occasion !== 'refresh') failures.push(failedMount(volume.name, error));
        else if (showsObjects(volume) && !(error instanceof ConfigError)) failures.push(error);
        else context.warn(messageOf(error));
      }
    }
    if (failures.length === 0 || occasion !== 'refresh') this.#byPod.set(uid, provided);
    if (failures.length > 0) throw failures[0];
    return provided;
  }

  async #begin(pod: Pod): Promise<Map<string, ProvidedVolume>> {
    const { directories, ask, tell } = this.#options;
    await publishPod(podPathsOf(directories, pod), ask).catch((error: unknown) => {
      const message = `Backup tools cannot see this pod: ${messageOf(error)}`;
      tell(pod, { type: 'Warning', reason: 'FailedMount', message });
    });
    return new Map();
  }

  #contextOf(pod: Pod, { name }: Volume, occasion: Occasion): VolumeContext {
    const { api, ask, tell, directories, allocatable, drivers, csi, podEnds } = this.#options;
    return {
      pod,
      api,
      ask,
      drivers,
      csi,
      neighbours: this.#options.neighbours,
      endPod: (reason, message) => podEnds.evict(pod.metadata?.uid ?? '', message, reason),
      paths: podPathsOf(directories, pod),
      podsDirectory: directories.pods,
      allocatable: allocatable(),
      occasion,
      warn: (text) =>
        tell(pod, { type: 'Warning', reason: 'FailedMount', message: `Volume "${name}": ${text}` }),
    };
  }
}

/** The message begins like the kubelet's, because tools and people search for these words. */
export function failedMount(volume: string, error: unknown): StartError {
  return new StartError(
    'FailedMount',
    `MountVolume.SetUp failed for volume "${volume}" : ${messageOf(error)}`,
    { hasWaited: error instanceof VolumeNotReady },
  );
}

const plugins = {
  configMap: 'configmap',
  csi: 'csi',
  downwardAPI: 'downward-api',
  emptyDir: 'empty-dir',
  ephemeral: 'local-volume',
  hostPath: 'host-path',
  image: 'image',
  nfs: 'nfs',
  persistentVolumeClaim: 'local-volume',
  projected: 'projected',
  secret: 'secret',
};

/** Returns the kind of a volume as a kubelet's metrics name it. */
export function pluginOf(volume: Volume): string {
  return `kubernetes.io/${Object.entries(plugins).find(([field]) => field in volume)?.[1] ?? 'unsupported'}`;
}

export function usedVolumes(pod: Pod): readonly Volume[] {
  const uses = allContainersOf(pod).flatMap((one) => [
    ...(one.volumeMounts ?? []),
    ...(one.volumeDevices ?? []),
  ]);
  return (pod.spec?.volumes ?? []).filter(({ name }) => uses.some((one) => one.name === name));
}

async function setUp(context: VolumeContext, volume: Volume): Promise<ProvidedVolume> {
  const { emptyDir, hostPath, nfs, persistentVolumeClaim, ephemeral } = volume;
  if (emptyDir !== undefined || showsObjects(volume)) return await provideOwnVolume(context, volume);
  if (nfs !== undefined) return await provideNfs(context, { ...nfs, name: volume.name });
  if (volume.csi && context.csi) return await context.csi.provide(context, volume, null);
  if (hostPath !== undefined) return await provideHostPath(hostPath, context.ask);
  if ((persistentVolumeClaim ?? ephemeral) !== undefined) return await provideClaim(context, volume);
  const [kind] = Object.entries(volume).find(([key, value]) => key !== 'name' && value !== undefined) ?? [];
  throw new ConfigError(`it has the kind "${kind}", which this version of Trivet does not support`);
}

async function updateFiles(
  { pod, paths, ask, allocatable, warn, occasion }: VolumeContext,
  volume: Volume,
  sources: FileSources,
): Promise<void> {
  const directory = paths.volume(volume.name);
  const group = pod.spec?.securityContext?.fsGroup;
  try {
    // The API allows addresses only in variables, not in files.
    const files = planFiles(pod, volume, sources, { allocatable, hostAddresses: [], podAddresses: [] });
    if (files === null) return;
    await writeFiles(directory, files, async (next) => {
      for (const [name, { user }] of files)
        if (user !== undefined) await ask({ operation: 'setOwner', path: path.join(next, name), user });
      if (group !== undefined)
        await ask({ operation: 'shareWithGroup', path: next, group: Number(group), readOnly: true });
    });
  } catch (error) {
    if (!(error instanceof ConfigError) || occasion === 'sandbox' || !hasWrittenFiles(directory)) throw error;
    warn(`its files stay as they are: ${error.message}`);
  }
}
