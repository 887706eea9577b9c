/** Reads the counters of a cgroup, in v2 or v1, with the meanings that cAdvisor gives them. */
import { fieldsOf, numberOf, rowsOf, type SystemFiles, ticksPerSecond } from './system-files.ts';

export interface MemoryUse {
  readonly usageBytes: number;
  /** The usage without the files that the kernel would drop first. */
  readonly workingSetBytes: number;
  readonly rssBytes: number;
  readonly cacheBytes: number;
  readonly mappedBytes: number;
  readonly swapBytes: number;
  readonly pageFaults: number;
  readonly majorPageFaults: number;
}

export interface GroupUse {
  readonly cpuNanoseconds: number;
  readonly memory: MemoryUse;
}

export interface DeviceIo {
  /** `MAJOR:MINOR` */
  readonly device: string;
  readonly readBytes: number;
  readonly writtenBytes: number;
  readonly reads: number;
  readonly writes: number;
}

export interface GroupDetails {
  readonly userSeconds: number;
  readonly systemSeconds: number;
  readonly periods: number;
  readonly throttledPeriods: number;
  readonly throttledSeconds: number;
  readonly oomKills: number;
  readonly threads: number | undefined;
  readonly io: readonly DeviceIo[];
}

/** Groups are named by their path, such as `/kubepods/burstable`. */
export type Cgroups = ReturnType<typeof openCgroups>;

export function openCgroups({ read }: SystemFiles) {
  const isUnified = read('/sys/fs/cgroup/cgroup.controllers') !== '';
  const readerOf =
    (group: string): ReadGroup =>
    (file, controller = file.split('.')[0]) =>
      read(`/sys/fs/cgroup${isUnified ? '' : `/${controller}`}${group === '/' ? '' : group}/${file}`);
  return {
    /** Returns null if the group does not exist. */
    use: (group: string) => (isUnified ? readUseV2 : readUseV1)(readerOf(group)),
    details: (group: string) => (isUnified ? readDetailsV2 : readDetailsV1)(readerOf(group)),
    /** Counts the processes of the group itself, without those of its children. */
    processes: (group: string) => rowsOf(readerOf(group)('cgroup.procs', 'memory')).length,
  };
}

type ReadGroup = (file: string, controller?: string) => string;

function readUseV2(read: ReadGroup): GroupUse | null {
  const { usage_usec: microseconds } = fieldsOf(read('cpu.stat'));
  if (microseconds === undefined) return null;
  const stat = countsOf(read('memory.stat'));
  // The machine's root group has no `memory.current`.
  const usageBytes = numberOf(read('memory.current')) ?? stat('anon') + stat('file');
  return {
    cpuNanoseconds: microseconds * 1000,
    memory: {
      usageBytes,
      workingSetBytes: Math.max(0, usageBytes - stat('inactive_file')),
      rssBytes: stat('anon'),
      cacheBytes: stat('file'),
      mappedBytes: stat('file_mapped'),
      swapBytes: numberOf(read('memory.swap.current')) ?? 0,
      pageFaults: stat('pgfault'),
      majorPageFaults: stat('pgmajfault'),
    },
  };
}

function readUseV1(read: ReadGroup): GroupUse | null {
  const cpuNanoseconds = numberOf(read('cpuacct.usage'));
  if (cpuNanoseconds === undefined) return null;
  const stat = countsOf(read('memory.stat'));
  const usageBytes = numberOf(read('memory.usage_in_bytes')) ?? 0;
  return {
    cpuNanoseconds,
    memory: {
      usageBytes,
      workingSetBytes: Math.max(0, usageBytes - stat('total_inactive_file')),
      rssBytes: stat('total_rss'),
      cacheBytes: stat('total_cache'),
      mappedBytes: stat('total_mapped_file'),
      swapBytes: stat('total_swap'),
      pageFaults: stat('total_pgfault'),
      majorPageFaults: stat('total_pgmajfault'),
    },
  };
}

function readDetailsV2(read: ReadGroup): GroupDetails {
  const cpu = countsOf(read('cpu.stat'));
  // A device without counters may share its line with the next device.
  const lines = read('io.stat').matchAll(/(\d+:\d+) rbytes=(\d+) wbytes=(\d+) rios=(\d+) wios=(\d+)/g);
  return {
    userSeconds: cpu('user_usec') / 1e6,
    systemSeconds: cpu('system_usec') / 1e6,
    periods: cpu('nr_periods'),
    throttledPeriods: cpu('nr_throttled'),
    throttledSeconds: cpu('throttled_usec') / 1e6,
    oomKills: countsOf(read('memory.events'))('oom_kill'),
    threads: numberOf(read('pids.current')),
    io: [...lines].map(([, device = '', ...counts]) => {
      const [readBytes = 0, writtenBytes = 0, reads = 0, writes = 0] = counts.map(Number);
      return { device, readBytes, writtenBytes, reads, writes };
    }),
  };
}

function readDetailsV1(read: ReadGroup): GroupDetails {
  const cpu = countsOf(read('cpu.stat'));
  const ticks = countsOf(read('cpuacct.stat'));
  const byDevice = (text: string) =>
    new Map(
      [...text.matchAll(/(\S+) Read (\d+)\n\S+ Write (\d+)/g)].map(([, device = '', ...counts]) => [
        device,
        counts.map(Number),
      ]),
    );
  const bytes = byDevice(read('blkio.throttle.io_service_bytes_recursive'));
  const operations = byDevice(read('blkio.throttle.io_serviced_recursive'));
  return {
    userSeconds: ticks('user') / ticksPerSecond,
    systemSeconds: ticks('system') / ticksPerSecond,
    periods: cpu('nr_periods'),
    throttledPeriods: cpu('nr_throttled'),
    throttledSeconds: cpu('throttled_time') / 1e9,
    oomKills: countsOf(read('memory.oom_control'))('oom_kill'),
    threads: numberOf(read('pids.current')),
    io: [...bytes].map(([device, [readBytes = 0, writtenBytes = 0]]) => {
      const [reads = 0, writes = 0] = operations.get(device) ?? [];
      return { device, readBytes, writtenBytes, reads, writes };
    }),
  };
}

function countsOf(text: string): (name: string) => number {
  const fields = fieldsOf(text);
  return (name) => fields[name] ?? 0;
}
