/** Measures the memory and the disk space that pods use. All results are by the pod's UID. */

import type { AskHelper } from '../../../base/helper.ts';
import { containerRulesOf } from '../../api/docker-rules.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { cgroupOf } from '../container/pod-groups.ts';
import type { NodeContext } from '../context.ts';
import type { CriClient } from '../engine/cri-client.ts';
import type { CriMessage } from '../engine/cri-messages.ts';
import { allContainersOf } from '../plan/observed.ts';
import { podUidLabel } from '../pods/labels.ts';
import { podPathsOf } from '../pods/paths.ts';
import { diskUse } from './disk-use.ts';
import { type ReadText, readGroupMemory, readGroupNumber } from './kernel-files.ts';
import type { PodDiskUse } from './pod-disk-limits.ts';

export interface MeasureOptions extends Pick<NodeContext, 'engine' | 'directories' | 'ask'> {
  readonly read?: ReadText;
}

/**
 * Prefers the pods' cgroups. They also count files in memory whose writer has ended, and they answer while
 * containerd is slow.
 */
export async function memoryOfPods(
  { engine, read }: MeasureOptions,
  pods: readonly Pod[],
): Promise<ReadonlyMap<string, number>> {
  const used = byCgroup(pods, (group) => readGroupMemory(group, read)?.workingBytes ?? 0);
  if (sumOf(used) > 0) return used;
  for (const { uid, memory } of await statsOf(engine))
    used.set(uid, (used.get(uid) ?? 0) + (memory?.workingSetBytes?.value ?? 0));
  return used;
}

/** Returns the memory of the pods that are not in `used`, such as the volumes of a pod that has ended. */
export function memoryOfOthers({ read }: MeasureOptions, used: ReadonlyMap<string, number>): number {
  return (readGroupMemory('/kubepods', read)?.workingBytes ?? 0) - sumOf(used);
}

export function processesOfPods({ read }: MeasureOptions, pods: readonly Pod[]): ReadonlyMap<string, number> {
  return byCgroup(pods, (group) => readGroupNumber(group, 'pids.current', read));
}

function byCgroup(pods: readonly Pod[], measure: (group: string) => number): Map<string, number> {
  return new Map(
    pods.map(({ metadata: { uid = '' } = {}, spec = { containers: [] } }) => [
      uid,
      measure(cgroupOf(spec, uid)),
    ]),
  );
}

export async function diskOfPods(
  options: MeasureOptions,
  pods: readonly Pod[],
): Promise<ReadonlyMap<string, PodDiskUse>> {
  const { engine, directories } = options;
  const stats = await statsOf(engine);
  const uses = new Map<string, PodDiskUse>();
  for (const pod of pods) {
    const paths = podPathsOf(directories, pod);
    const uid = pod.metadata?.uid ?? '';
    const containers = new Map<string, number>();
    for (const { name } of allContainersOf(pod)) {
      const own = stats.find((one) => one.uid === uid && one.attributes?.metadata?.name === name);
      const layer = own?.writableLayer?.usedBytes?.value ?? 0;
      const kept = await keptLayerOf(options, pod, name);
      containers.set(name, layer + kept + (await diskUse(`${paths.logs}/${name}`)));
    }
    uses.set(uid, { containers, volumes: await volumesOf(options, pod) });
  }
  return uses;
}

/**
 * Returns the disk space that evictions would free. Logs and claims do not count, because they stay.
 * @param inodeBytes the size that is added for each file of a container
 */
export async function freeableDisk(
  options: MeasureOptions,
  pods: readonly Pod[],
  inodeBytes: number,
): Promise<ReadonlyMap<string, number>> {
  const used = new Map<string, number>();
  for (const pod of pods) {
    let bytes = sumOf(await volumesOf(options, pod));
    for (const { name } of allContainersOf(pod)) bytes += await keptLayerOf(options, pod, name, inodeBytes);
    used.set(pod.metadata?.uid ?? '', bytes);
  }
  for (const { uid, writableLayer: layer } of await statsOf(options.engine)) {
    const bytes = (layer?.usedBytes?.value ?? 0) + (layer?.inodesUsed?.value ?? 0) * inodeBytes;
    used.set(uid, (used.get(uid) ?? 0) + bytes);
  }
  return used;
}

/** The engine does not count the layers that are in the pod's directory. */
async function keptLayerOf(
  { directories, ask }: MeasureOptions,
  pod: Pod,
  name: string,
  inodeBytes = 0,
): Promise<number> {
  if (containerRulesOf(pod, name) === undefined) return 0;
  return await measurePath(ask, `${podPathsOf(directories, pod).layers}/${name}`, inodeBytes);
}

async function volumesOf(
  { directories, ask }: MeasureOptions,
  pod: Pod,
): Promise<ReadonlyMap<string, number>> {
  const paths = podPathsOf(directories, pod);
  const volumes = new Map<string, number>();
  for (const { name, emptyDir } of pod.spec?.volumes ?? [])
    if (emptyDir !== undefined && !emptyDir.medium)
      volumes.set(name, await measurePath(ask, paths.volume(name)));
  // Containers can write to /etc/hosts and to their termination logs too (CVE-2020-8557).
  return volumes.set('', (await measurePath(ask, paths.hostsFile)) + (await measurePath(ask, paths.runs)));
}

/** Returns 0 if the path cannot be measured, so that one pod's files cannot prevent all evictions. */
export function measurePath(ask: AskHelper, path: string, inodeBytes = 0): Promise<number> {
  return ask({ operation: 'measure', path }).then(
    ({ bytes = 0, files = 0 }) => bytes + files * inodeBytes,
    () => 0,
  );
}

/** Returns the statistics of all containers, each with the UID of its pod. */
async function statsOf(
  engine: CriClient,
): Promise<readonly (CriMessage<'ContainerStats'> & { readonly uid: string })[]> {
  const { stats } = await engine.listContainerStats({});
  return stats.map((one) => ({ ...one, uid: one.attributes?.labels[podUidLabel] ?? '' }));
}

function sumOf(amounts: ReadonlyMap<string, number>): number {
  return [...amounts.values()].reduce((sum, bytes) => sum + bytes, 0);
}
