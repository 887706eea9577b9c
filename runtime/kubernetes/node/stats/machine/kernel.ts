/** Processors, memory and processes, under the names of Prometheus' node exporter. */

import { os } from '../../../../base/host/system.ts';
import { dateNow } from '../../../../base/host/time.ts';
import { counter, gauge } from '../../../apiserver/metrics/metric-page.ts';
import type { Metric } from '../../../apiserver/metrics/metric-types.ts';
import { info } from '../series.ts';
import { fieldsOf, numberOf, rowsOf, type SystemFiles, ticksPerSecond } from '../system-files.ts';

/** In the order of the columns of /proc/stat. */
const cpuModes = ['user', 'nice', 'system', 'idle', 'iowait', 'irq', 'softirq', 'steal'];
const pagingFields = ['pgfault', 'pgmajfault', 'pgpgin', 'pgpgout', 'pswpin', 'pswpout', 'oom_kill'];

export function kernelMetrics(files: SystemFiles): readonly Metric[] {
  const { read } = files;
  const load = read('/proc/loadavg').split(' ');
  const [openFiles, , maxFiles] = read('/proc/sys/fs/file-nr').split(/\s+/);
  return [
    ...processorMetrics(read('/proc/stat')),
    ...[1, 5, 15].map((minutes, index) =>
      gauge(`node_load${minutes}`, `Load average of ${minutes} min.`, numberOf(load[index])),
    ),
    ...memoryMetrics(files),
    ...['cpu', 'memory', 'io'].flatMap((resource) => pressureMetrics(resource, files)),
    gauge('node_filefd_allocated', 'Open files.', numberOf(openFiles)),
    gauge('node_filefd_maximum', 'Limit of open files.', numberOf(maxFiles)),
    gauge('node_entropy_available_bits', 'Entropy.', numberOf(read('/proc/sys/kernel/random/entropy_avail'))),
    gauge('node_time_seconds', "The machine's clock, since 1970.", dateNow() / 1000),
    info('node_uname_info', 'The kernel and the host name.', {
      machine: os.machine(),
      nodename: os.hostname(),
      release: os.release(),
      sysname: os.type(),
      version: os.version(),
    }),
  ];
}

function processorMetrics(stat: string): readonly Metric[] {
  const fields = fieldsOf(stat);
  const times = rowsOf(stat.match(/^cpu\d.*/gm)?.join('\n') ?? '').flatMap(([name = '', ...ticks]) =>
    cpuModes.map((mode, index) => ({
      labels: { cpu: name.slice('cpu'.length), mode },
      value: Number(ticks[index]) / ticksPerSecond,
    })),
  );
  return [
    counter('node_cpu_seconds_total', 'Time of each CPU by mode.', times),
    counter('node_context_switches_total', 'Context switches.', fields.ctxt),
    counter('node_intr_total', 'Interrupts.', fields.intr),
    counter('node_forks_total', 'New processes and threads.', fields.processes),
    gauge('node_procs_running', 'Threads that can run.', fields.procs_running),
    gauge('node_procs_blocked', 'Threads that wait for a device.', fields.procs_blocked),
    gauge('node_boot_time_seconds', 'Time of the boot, since 1970.', fields.btime),
  ];
}

function memoryMetrics({ read }: SystemFiles): readonly Metric[] {
  const paging = fieldsOf(read('/proc/vmstat'));
  return [
    ...Object.entries(fieldsOf(read('/proc/meminfo'))).map(([field, value]) => {
      const name = field.replace(')', '').replace(/\W/g, '_');
      const unit = field.startsWith('HugePages_') ? '' : '_bytes';
      return gauge(`node_memory_${name}${unit}`, `${field} in /proc/meminfo.`, value);
    }),
    ...pagingFields.map((field) =>
      counter(`node_vmstat_${field}`, `${field} in /proc/vmstat.`, paging[field]),
    ),
  ];
}

function pressureMetrics(resource: string, { read }: SystemFiles): readonly Metric[] {
  return [...read(`/proc/pressure/${resource}`).matchAll(/^(some|full) .*total=(\d+)/gm)].map(
    ([, kind, total]) => {
      const [state, who] = kind === 'some' ? ['waiting', 'some'] : ['stalled', 'all'];
      const help = `Time in which ${who} threads waited for this resource.`;
      return counter(`node_pressure_${resource}_${state}_seconds_total`, help, Number(total) / 1e6);
    },
  );
}
