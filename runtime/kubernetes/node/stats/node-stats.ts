/** The statistics of one node. This code is loaded at the first request, and measures only for requests. */
import type { Clock } from '../../../base/clock.ts';
import type { MetricPage } from '../../apiserver/metrics/metric-page.ts';
import { processUse } from '../../apiserver/metrics/process-use.ts';
import { cadvisorMetrics } from './cadvisor-metrics.ts';
import { openCgroups } from './cgroups.ts';
import { podMetrics } from './kubelet-metrics.ts';
import { diskMetrics } from './machine/disks.ts';
import { kernelMetrics } from './machine/kernel.ts';
import { networkMetrics } from './machine/network.ts';
import { sensorMetrics } from './machine/sensors.ts';
import type { StatsSources } from './pod-records.ts';
import { nodeUsage, resourceMetrics } from './resource-metrics.ts';
import { info } from './series.ts';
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
