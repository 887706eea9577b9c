/** Disks and file systems, under the names of Prometheus' node exporter, and the wear of the data disk. */
import path from 'node:path';
import { statfs } from '../../../../base/host/async-files.ts';
import { counter, gauge } from '../../../apiserver/metrics/metric-page.ts';
import type { Metric } from '../../../apiserver/metrics/metric-types.ts';
import { seriesOf } from '../series.ts';
import { numberOf, rowsOf, type SystemFiles } from '../system-files.ts';

interface Mount {
  /** `MAJOR:MINOR` */
  readonly id: string;
  readonly isWhole: boolean;
  readonly isReadOnly: boolean;
  readonly labels: { readonly device: string; readonly fstype: string; readonly mountpoint: string };
}

const sectorBytes = 512;
/** The columns of /proc/diskstats after the name, each with the factor to its unit. */
const diskColumns = [
  ['reads_completed_total', 'Reads.', 1],
  ['reads_merged_total', 'Reads that were joined with others.', 1],
  ['read_bytes_total', 'Bytes read.', sectorBytes],
  ['read_time_seconds_total', 'Duration of all reads.', 0.001],
  ['writes_completed_total', 'Writes.', 1],
  ['writes_merged_total', 'Writes that were joined with others.', 1],
  ['written_bytes_total', 'Bytes written.', sectorBytes],
  ['write_time_seconds_total', 'Duration of all writes.', 0.001],
  ['io_now', 'Requests in progress.', 1],
  ['io_time_seconds_total', 'Time with requests in progress.', 0.001],
  ['io_time_weighted_seconds_total', 'Busy time, multiplied by the requests in progress.', 0.001],
] as const;
const writtenColumn = diskColumns.findIndex(([name]) => name === 'written_bytes_total');

export async function diskMetrics(files: SystemFiles, dataDirectory: string): Promise<readonly Metric[]> {
  const { read, list } = files;
  const devices = rowsOf(read('/proc/diskstats')).map(([major, minor, device = '', ...counts]) => ({
    id: `${major}:${minor}`,
    labels: { device },
    counts: counts.map(Number),
  }));
  const disks = list('/sys/block').filter((name) => !/^(loop|z?ram|fd)\d/.test(name));
  const metric = seriesOf(
    'node_disk',
    devices.filter(({ labels }) => disks.includes(labels.device)),
  );
  const mounts = parseMounts(read('/proc/self/mountinfo'));
  const dataMount = mounts.findLast(
    ({ labels }) => !path.relative(labels.mountpoint, dataDirectory).startsWith('..'),
  );
  const data = devices.find(({ id }) => id === dataMount?.id);
  const sectors = data?.counts[writtenColumn];
  const kibibytes = data && numberOf(read(`/sys/fs/ext4/${data.labels.device}/lifetime_write_kbytes`));
  return [
    ...diskColumns.map(([name, help, factor], index) =>
      metric(name, help, ({ counts }) => (counts[index] ?? 0) * factor),
    ),
    counter(
      'trivet_data_written_bytes_total',
      'Bytes written to the data partition since the boot.',
      sectors && sectors * sectorBytes,
    ),
    gauge(
      'trivet_data_lifetime_written_bytes',
      'Bytes written to the data partition since it was formatted.',
      kibibytes && kibibytes * 1024,
    ),
    ...(await fileSystemMetrics(mounts)),
  ];
}

/** Returns the mounts with the shortest paths first. (proc_pid_mountinfo(5)) */
export function parseMounts(text: string): readonly Mount[] {
  const mounts = rowsOf(text).map((words): Mount => {
    const [, , id = '', root, place = ''] = words;
    const [fstype = '', device = '', options = ''] = words.slice(words.indexOf('-') + 1);
    const bytes = place.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)));
    const mountpoint = Buffer.from(bytes, 'latin1').toString();
    // Use the options of the file system, because the agent's sandbox makes most mounts read-only.
    const isReadOnly = options.split(',').some((option) => option === 'ro' || option === 'emergency_ro');
    return { id, isWhole: root === '/', isReadOnly, labels: { device, fstype, mountpoint } };
  });
  return mounts.toSorted((a, b) => a.labels.mountpoint.length - b.labels.mountpoint.length);
}

/** Lists each local file system once. Those of servers and of FUSE programs are left out: they may hang. */
async function fileSystemMetrics(mounts: readonly Mount[]): Promise<readonly Metric[]> {
  const local = mounts.filter(
    ({ labels: { device, fstype, mountpoint } }) =>
      mountpoint === '/run' ||
      fstype === 'zfs' ||
      (device.startsWith('/dev/') && !/^(fuse|squashfs)/.test(fstype)),
  );
  const rows = [];
  for (const all of Map.groupBy(local, ({ id }) => id).values()) {
    const mount = all.find(({ isWhole }) => isWhole) ?? (all[0] as Mount);
    rows.push({ ...mount, stat: await statfs(mount.labels.mountpoint).catch(() => undefined) });
  }
  const metric = seriesOf('node_filesystem', rows);
  return [
    metric('size_bytes', 'Size.', ({ stat }) => stat && stat.blocks * stat.bsize),
    metric('free_bytes', 'Free space with the reserve.', ({ stat }) => stat && stat.bfree * stat.bsize),
    metric('avail_bytes', 'Free space for pods.', ({ stat }) => stat && stat.bavail * stat.bsize),
    metric('files', 'Inodes.', ({ stat }) => stat?.files),
    metric('files_free', 'Free inodes.', ({ stat }) => stat?.ffree),
    metric('readonly', '1 if the file system is read-only.', ({ isReadOnly }) => Number(isReadOnly)),
    metric('device_error', '1 if the sizes cannot be read.', ({ stat }) => Number(stat === undefined)),
  ];
}
