/**
 * The page `/metrics/cadvisor`. Queries tell its levels apart by labels: only containers have `container`,
 * and only containers and the network of pods have `image`.
 */

import { nextTurn } from '../../../base/host/time.ts';
import { gauge } from '../../apiserver/metrics/metric-page.ts';
import type { Metric, Sample } from '../../apiserver/metrics/metric-types.ts';
import { bytesOf, milliOf, quotaOf, quotaPeriod, sharesOf } from '../container/resources.ts';
import type { Cgroups, GroupDetails } from './cgroups.ts';
import { directions, readLinks } from './links.ts';
import { podLabels } from './resource-metrics.ts';
import { seriesOf } from './series.ts';
import type { MeasuredContainer, MeasuredGroup, Snapshot } from './snapshot.ts';
import { fieldsOf, rowsOf, type SystemFiles } from './system-files.ts';

type Labelled<Row> = Row & Pick<Sample, 'labels'>;
type DetailedGroup = Labelled<MeasuredGroup & GroupDetails>;

const noLabels = { container: '', id: '/', image: '', name: '', namespace: '', pod: '' };
/** Other work gets a turn after the files of this many groups. */
const groupsPerTurn = 20;

export async function cadvisorMetrics(
  snapshot: Snapshot,
  cgroups: Cgroups,
  files: SystemFiles,
): Promise<readonly Metric[]> {
  const { node, system, pods } = snapshot;
  const labelled = <Row extends MeasuredGroup>(row: Row, labels = {}) => ({
    ...row,
    labels: { ...noLabels, id: row.group, ...labels },
  });
  const containers = pods.flatMap((pod) =>
    pod.containers.map((one) =>
      labelled(one, { ...podLabels(pod), container: one.name, image: one.image, name: one.id }),
    ),
  );
  const outer = [...(node ? [node] : []), ...system].map((one) => labelled(one));
  const groups: DetailedGroup[] = [];
  for (const row of [...outer, ...pods.map((pod) => labelled(pod, podLabels(pod))), ...containers])
    if (groups.push({ ...row, ...cgroups.details(row.group) }) % groupsPerTurn === 0) await nextTurn();
  return [
    ...groupMetrics(groups),
    ...containerMetrics(containers, cgroups, snapshot.timeMilliseconds),
    ...diskMetrics(groups, files),
    ...networkMetrics(snapshot, files),
    gauge('machine_cpu_cores', 'Logical CPUs.', files.read('/proc/stat').match(/^cpu\d/gm)?.length),
    gauge('machine_memory_bytes', 'Memory of the machine.', fieldsOf(files.read('/proc/meminfo')).MemTotal),
  ];
}

function groupMetrics(groups: readonly DetailedGroup[]): readonly Metric[] {
  const metric = seriesOf('container', groups);
  const total = seriesOf(
    'container',
    groups.map((row) => ({ ...row, labels: { ...row.labels, cpu: 'total' } })),
  );
  const limited = seriesOf(
    'container_cpu_cfs',
    groups.filter(({ periods }) => periods > 0),
  );
  return [
    total('cpu_usage_seconds_total', 'CPU time used.', (row) => row.cpuNanoseconds / 1e9),
    metric('cpu_user_seconds_total', 'CPU time in programs.', (row) => row.userSeconds),
    metric('cpu_system_seconds_total', 'CPU time in the kernel.', (row) => row.systemSeconds),
    limited('periods_total', 'Periods of the CPU limit.', (row) => row.periods),
    limited('throttled_periods_total', 'Periods that reached the limit.', (row) => row.throttledPeriods),
    limited('throttled_seconds_total', 'Time waited because of the limit.', (row) => row.throttledSeconds),
    metric('memory_usage_bytes', 'Memory with all cached files.', (row) => row.memory.usageBytes),
    metric('memory_working_set_bytes', 'Memory in use.', (row) => row.memory.workingSetBytes),
    metric('memory_rss', 'Bytes of anonymous memory.', (row) => row.memory.rssBytes),
    metric('memory_cache', 'Bytes of cached files.', (row) => row.memory.cacheBytes),
    metric('memory_mapped_file', 'Bytes of mapped files.', (row) => row.memory.mappedBytes),
    metric('memory_swap', 'Bytes of swap space.', (row) => row.memory.swapBytes),
    metric('oom_events_total', 'Processes killed for lack of memory.', (row) => row.oomKills),
    metric('threads', 'Threads of all processes.', (row) => row.threads),
  ];
}

function containerMetrics(
  containers: readonly Labelled<MeasuredContainer>[],
  cgroups: Cgroups,
  timeMilliseconds: number,
): readonly Metric[] {
  const rows = containers.map((row) => ({ ...row, ...row.resources }));
  const metric = seriesOf('container', rows);
  return [
    metric('start_time_seconds', 'Start, since 1970.', (row) => Math.floor(row.startedMs / 1000)),
    metric('last_seen', 'Time of this measurement, since 1970.', () => Math.floor(timeMilliseconds / 1000)),
    metric('processes', 'Processes.', (row) => cgroups.processes(row.group)),
    metric('spec_cpu_period', 'Microseconds of one period.', () => quotaPeriod),
    metric(
      'spec_cpu_quota',
      'Limit in each period.',
      (row) => quotaOf(milliOf(row.limits?.cpu)) || undefined,
    ),
    metric('spec_cpu_shares', 'Weight; 1024 for one core.', (row) => sharesOf(milliOf(row.requests?.cpu))),
    metric('spec_memory_limit_bytes', 'Limit; 0 for none.', (row) => bytesOf(row.limits?.memory)),
  ];
}

function diskMetrics(groups: readonly DetailedGroup[], { read }: SystemFiles): readonly Metric[] {
  const disks = rowsOf(read('/proc/diskstats'));
  const names = new Map(disks.map(([major, minor, name]) => [`${major}:${minor}`, `/dev/${name}`]));
  const rows = groups.flatMap(({ io, labels }) =>
    io.map((one) => ({ ...one, labels: { ...labels, device: names.get(one.device) ?? one.device } })),
  );
  const metric = seriesOf('container_fs', rows);
  return [
    metric('reads_bytes_total', 'Bytes read from the device.', (row) => row.readBytes),
    metric('writes_bytes_total', 'Bytes written to the device.', (row) => row.writtenBytes),
    metric('reads_total', 'Reads from the device.', (row) => row.reads),
    metric('writes_total', 'Writes to the device.', (row) => row.writes),
  ];
}

function networkMetrics({ pods }: Snapshot, files: SystemFiles): readonly Metric[] {
  const { ofMachine, ofPod } = readLinks(files);
  const links = [
    ...ofMachine.filter(({ name }) => name !== 'lo').map((link) => ({ ...link, labels: noLabels })),
    ...pods.flatMap((pod) => {
      const sandbox = { id: `${pod.group}/${pod.sandboxId}`, name: pod.sandboxId, image: 'pause' };
      const labels = { ...noLabels, ...podLabels(pod), ...sandbox };
      return ofPod(pod.sandboxId).map((link) => ({ ...link, labels }));
    }),
  ];
  return directions.flatMap((direction) => {
    const rows = links.map((link) => ({
      ...link[direction],
      labels: { ...link.labels, interface: link.name },
    }));
    const metric = seriesOf(`container_network_${direction}`, rows);
    return [
      metric('bytes_total', 'Bytes.', (row) => row.bytes),
      metric('packets_total', 'Packets.', (row) => row.packets),
      metric('packets_dropped_total', 'Dropped packets.', (row) => row.drop),
      metric('errors_total', 'Errors.', (row) => row.errs),
    ];
  });
}
