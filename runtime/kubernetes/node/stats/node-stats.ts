/** The statistics of one node. This code is loaded at the first request, and measures only for requests. */
import type { Clock } from '../../../base/clock.ts';
import type { MetricPage } from '../../apiserver/metrics/metric-page.ts';
import { gauge } from '../../apiserver/metrics/metric-page.ts';
import type { Metric } from '../../apiserver/metrics/metric-types.ts';
import { processUse } from '../../apiserver/metrics/process-use.ts';
import { isFinal } from '../plan/phase.ts';
import { pluginOf, usedVolumes } from '../volumes/pod-volumes.ts';
import { cadvisorMetrics } from './cadvisor-metrics.ts';
import { openCgroups } from './cgroups.ts';
import { diskMetrics } from './machine/disks.ts';
import { kernelMetrics } from './machine/kernel.ts';
import { networkMetrics } from './machine/network.ts';
import { sensorMetrics } from './machine/sensors.ts';
import type { StatsSources } from './pod-records.ts';
import { nodeUsage, resourceMetrics } from './resource-metrics.ts';
import { info, seriesOf } from './series.ts';
import { openSnapshots } from './snapshot.ts';
import { StorageUse } from './storage-use.ts';
import { fullSummary, type SummaryContext, shortSummary } from './summary.ts';
import { systemFiles } from './system-files.ts';

export interface NodeStatsOptions {
  readonly nodeName: () => string;
  readonly dataDirectory: string;
  /** Null while the node runs no containers. */
  readonly sources: () => StatsSources | null;
  readonly clock: Clock;
}

export type NodeStats = ReturnType<typeof openNodeStats>;

export function openNodeStats(
  { nodeName, dataDirectory, sources, clock }: NodeStatsOptions,
  files = systemFiles,
) {
  const cgroups = openCgroups(files);
  const storage = new StorageUse(clock);
  const snapshots = openSnapshots(cgroups, () => sources()?.records.running() ?? [], clock);
  const observe = async (): Promise<SummaryContext> => {
    const snapshot = await snapshots.takeWithRates();
    return { nodeName: nodeName(), dataDirectory, snapshot, sources: sources(), storage, cgroups, files };
  };
  return {
    documents: {
      summary: async () => await fullSummary(await observe()),
      shortSummary: async () => shortSummary(await observe()),
      runningPods: async () => ({
        kind: 'PodList',
        apiVersion: 'v1',
        metadata: {},
        items: sources()?.records.runningPods() ?? [],
      }),
      usage: async () => nodeUsage(await snapshots.takeWithRates()),
    },
    metrics: {
      kubelet: async () => {
        const running = sources();
        const name = info('kubelet_node_name', 'The name of the node.', { node: nodeName() });
        return [name, ...processUse(), ...(running ? await podMetrics(running, storage) : [])];
      },
      cadvisor: () => cadvisorMetrics(snapshots.take(), cgroups, files),
      resource: async () => resourceMetrics(snapshots.take()),
      probes: async () => sources()?.records.probeMetrics() ?? [],
      node: async () => [
        ...kernelMetrics(files),
        ...networkMetrics(files),
        ...sensorMetrics(files),
        ...(await diskMetrics(files, dataDirectory)),
      ],
    } satisfies Record<string, MetricPage>,
  };
}

/** The node agent's part of the page `/metrics`: its work, its pods and their volumes. */
async function podMetrics(sources: StatsSources, storage: StorageUse): Promise<readonly Metric[]> {
  const containers = sources.records.all().flatMap((one) => one.containers);
  const states = ['created', 'running', 'exited'].map((state) => ({
    labels: { container_state: state },
    value: containers.filter((one) => one.state === state).length,
  }));
  return [
    gauge('kubelet_running_pods', 'Pods with a running sandbox.', sources.records.running().length),
    gauge('kubelet_running_containers', 'Containers by state.', states),
    sources.records.terminations,
    ...sources.workMetrics,
    volumeCounts(sources),
    ...(await claimMetrics(sources, storage)),
  ];
}

function volumeCounts({ records, volumesOf }: StatsSources): Metric {
  const volumes = records
    .all()
    .filter(({ pod }) => !isFinal(pod.status?.phase))
    .flatMap(({ pod }) =>
      usedVolumes(pod).map((one) => ({ plugin: pluginOf(one), isSetUp: volumesOf(pod).has(one.name) })),
    );
  const samples = [...Map.groupBy(volumes, ({ plugin }) => plugin)].flatMap(([plugin, all]) => [
    { labels: { plugin_name: plugin, state: 'desired_state_of_world' }, value: all.length },
    {
      labels: { plugin_name: plugin, state: 'actual_state_of_world' },
      value: all.filter(({ isSetUp }) => isSetUp).length,
    },
  ]);
  return gauge('volume_manager_total_volumes', 'Volumes that pods need, and that are set up.', samples);
}

async function claimMetrics(sources: StatsSources, storage: StorageUse): Promise<readonly Metric[]> {
  const ofPods = sources.records.running().map(({ pod }) => storage.ofVolumes(sources, pod, 'claims'));
  const rows = (await Promise.all(ofPods)).flat().map(({ pvcRef, ...stats }) => ({
    ...stats,
    labels: { namespace: pvcRef?.namespace ?? '', persistentvolumeclaim: pvcRef?.name ?? '' },
  }));
  // Several pods may use one claim.
  const claims = new Map(rows.map((row) => [JSON.stringify(row.labels), row]));
  const metric = seriesOf('kubelet_volume_stats', [...claims.values()]);
  return [
    metric('capacity_bytes', "Size of the PVC's file system.", (row) => row.capacityBytes),
    metric('available_bytes', "Free space of the PVC's file system.", (row) => row.availableBytes),
    metric('used_bytes', "Size of the PVC's files.", (row) => row.usedBytes),
    metric('inodes', "Inodes of the PVC's file system.", (row) => row.inodes),
    metric('inodes_free', "Free inodes of the PVC's file system.", (row) => row.inodesFree),
    metric('inodes_used', 'Files and directories in the PVC.', (row) => row.inodesUsed),
  ];
}
