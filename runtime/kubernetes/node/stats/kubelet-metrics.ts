/** The node agent's part of the page `/metrics`: its work, its pods and their volumes. */
import { gauge } from '../../apiserver/metrics/metric-page.ts';
import type { Metric } from '../../apiserver/metrics/metric-types.ts';
import { isFinal } from '../plan/phase.ts';
import { pluginOf, usedVolumes } from '../volumes/pod-volumes.ts';
import type { StatsSources } from './pod-records.ts';
import { seriesOf } from './series.ts';
import type { StorageUse } from './storage-use.ts';

export async function podMetrics(sources: StatsSources, storage: StorageUse): Promise<readonly Metric[]> {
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
