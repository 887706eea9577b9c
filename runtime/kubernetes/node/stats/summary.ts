/** The page `/stats/summary`. (k8s.io/kubelet/pkg/apis/stats/v1alpha1) */
import { timeOf } from '../../../base/clock.ts';
import { dateNow } from '../../../base/host/time.ts';
import { memoryLimitOf } from '../container/pod-groups.ts';
import { bytesOf } from '../container/resources.ts';
import type { CriMessage } from '../engine/cri-messages.ts';
import type { Cgroups } from './cgroups.ts';
import type { FsStats } from './fs-stats.ts';
import { type Link, readLinks } from './links.ts';
import type { StatsSources } from './pod-records.ts';
import type { MeasuredGroup, MeasuredPod, Snapshot } from './snapshot.ts';
import type { StorageUse } from './storage-use.ts';
import { fieldsOf, numberOf, rowsOf, type SystemFiles } from './system-files.ts';

export interface SummaryContext {
  readonly nodeName: string;
  readonly dataDirectory: string;
  readonly snapshot: Snapshot;
  /** Null while the node runs no containers. */
  readonly sources: StatsSources | null;
  readonly storage: StorageUse;
  readonly cgroups: Cgroups;
  readonly files: SystemFiles;
}

/** If the engine takes longer, the summary lacks the sizes of images and of containers' own files. */
const engineLimit = { limitMilliseconds: 3_000 };

/** The answer with `only_cpu_and_memory=true`. */
export function shortSummary(context: SummaryContext) {
  return { node: nodeStats(context), pods: context.snapshot.pods.map((pod) => podStats(context, pod)) };
}

export async function fullSummary(context: SummaryContext) {
  const { snapshot, sources, storage, cgroups, files } = context;
  const time = timeOf(snapshot.timeMilliseconds);
  const links = readLinks(files);
  const [fs, images, containers] = await Promise.all([
    storage.ofFileSystem(context.dataDirectory),
    sources?.engine.imageFsInfo({}, engineLimit).catch(() => null),
    sources?.engine.listContainerStats({}, engineLimit).catch(() => null),
  ]);
  const layers = new Map(containers?.stats.map((one) => [one.attributes?.id, partOf(fs, one.writableLayer)]));
  const pods = snapshot.pods.map(async (pod) => ({
    ...(await podWithStorage(context, pod, fs, layers)),
    network: networkStats(time, links.ofPod(pod.sandboxId), 'eth0'),
    process_stats: { process_count: sum(pod.containers.map(({ group }) => cgroups.processes(group))) },
  }));
  const imageFs = partOf(fs, images?.imageFilesystems[0]);
  const uplink = rowsOf(files.read('/proc/net/route')).find(([, target]) => target === '00000000')?.[0];
  const outer = links.ofMachine.filter(({ name }) => name !== 'lo');
  const maxpid = numberOf(files.read('/proc/sys/kernel/pid_max'));
  return {
    node: {
      ...nodeStats(context),
      network: networkStats(time, outer, uplink),
      fs,
      runtime: { imageFs, containerFs: imageFs },
      rlimit: { time, maxpid, curproc: numberOf(files.read('/proc/loadavg').split('/')[1]) },
    },
    pods: await Promise.all(pods),
  };
}

function nodeStats({ nodeName, snapshot, sources, files }: SummaryContext) {
  const startTime = timeOf((fieldsOf(files.read('/proc/stat')).btime ?? 0) * 1000);
  const systemContainers = snapshot.system.map((one) => ({
    name: one.name,
    startTime: one.name === 'kubelet' ? timeOf(dateNow() - process.uptime() * 1000) : startTime,
    ...groupStats(snapshot, one, one.name === 'pods' ? bytesOf(sources?.allocatable().memory) : 0),
  }));
  const { MemTotal = 0 } = fieldsOf(files.read('/proc/meminfo'));
  return {
    nodeName,
    systemContainers,
    startTime,
    ...(snapshot.node && groupStats(snapshot, snapshot.node, MemTotal)),
  };
}

function podStats({ snapshot }: SummaryContext, measured: MeasuredPod) {
  const { metadata: { name, namespace, uid } = {}, spec, status } = measured.pod;
  return {
    podRef: { name, namespace, uid },
    startTime: status?.startTime ?? null,
    containers: measured.containers.map((one) => ({
      name: one.name,
      startTime: timeOf(one.startedMs),
      ...groupStats(snapshot, one, bytesOf(one.resources?.limits?.memory)),
    })),
    ...groupStats(snapshot, measured, spec ? memoryLimitOf(spec) : 0),
  };
}

/** @param limitBytes 0 for no limit */
function groupStats({ timeMilliseconds, rates }: Snapshot, measured: MeasuredGroup, limitBytes: number) {
  const time = timeOf(timeMilliseconds);
  const { usageBytes, workingSetBytes, rssBytes, pageFaults, majorPageFaults, swapBytes } = measured.memory;
  const availableBytes = limitBytes > 0 ? Math.max(0, limitBytes - workingSetBytes) : undefined;
  const usageNanoCores = rates.get(measured.group)?.nanocores;
  return {
    cpu: { time, usageNanoCores, usageCoreNanoSeconds: measured.cpuNanoseconds },
    memory: { time, availableBytes, usageBytes, workingSetBytes, rssBytes, pageFaults, majorPageFaults },
    swap: { time, swapUsageBytes: swapBytes },
  };
}

/** @param layers the files that containers have written, by their IDs */
async function podWithStorage(
  context: SummaryContext,
  measured: MeasuredPod,
  fs: FsStats,
  layers: ReadonlyMap<string | undefined, FsStats | undefined>,
) {
  const { sources, storage } = context;
  const { pod } = measured;
  const stats = podStats(context, measured);
  const [volume, ...logs] = await Promise.all([
    sources ? storage.ofVolumes(sources, pod, 'all') : [],
    ...measured.containers.map(({ name }) => sources && storage.ofLogs(sources, pod, name)),
  ]);
  const containers = stats.containers.map((one, index) => ({
    ...one,
    rootfs: layers.get(measured.containers[index]?.id),
    logs: logs[index] ?? undefined,
  }));
  const onDisk = pod.spec?.volumes?.filter(({ emptyDir }) => emptyDir && !emptyDir.medium) ?? [];
  const parts = [
    ...containers.flatMap((one) => [one.rootfs, one.logs]),
    ...volume.filter(({ name }) => onDisk.some((one) => one.name === name)),
  ];
  const usedBytes = sum(parts.map((part) => part?.usedBytes ?? 0));
  const inodesUsed = sum(parts.map((part) => part?.inodesUsed ?? 0));
  return { ...stats, containers, volume, 'ephemeral-storage': { ...fs, usedBytes, inodesUsed } };
}

function partOf(fs: FsStats, usage?: CriMessage<'FilesystemUsage'> | null): FsStats | undefined {
  if (!usage) return undefined;
  return { ...fs, usedBytes: usage.usedBytes?.value ?? 0, inodesUsed: usage.inodesUsed?.value ?? 0 };
}

function networkStats(time: string, links: readonly Link[], main: string | undefined) {
  if (links.length === 0) return undefined;
  const interfaces = links.map(({ name, receive, transmit }) => ({
    name,
    rxBytes: receive.bytes,
    rxErrors: receive.errs,
    txBytes: transmit.bytes,
    txErrors: transmit.errs,
  }));
  return { time, name: '', ...interfaces.find(({ name }) => name === main), interfaces };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
