/** The memory and processor time of the agent. Every part shows the same, because they share one process. */
import { counter, gauge } from './metric-page.ts';
import type { Metric } from './metric-types.ts';

export function processUse(): readonly Metric[] {
  const { user, system } = process.cpuUsage();
  return [
    counter('process_cpu_seconds_total', 'CPU time of the whole agent.', (user + system) / 1e6),
    gauge('process_resident_memory_bytes', 'Memory of the whole agent.', process.memoryUsage.rss()),
    gauge('process_start_time_seconds', 'When the agent has started.', performance.timeOrigin / 1000),
  ];
}
