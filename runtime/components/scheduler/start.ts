/** Runs the scheduler on the node that runs the controllers of workloads. */

import { runScheduler } from '../../kubernetes/scheduler/run-scheduler.ts';
import { measureScheduler } from '../../kubernetes/scheduler/scheduler-metrics.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';

export function start({ config }: ComponentContext): RunningComponent {
  const meter = measureScheduler();
  return {
    lead: (context, server) => runScheduler(context, server, () => config().scheduler, meter),
    metrics: { scheduler: async () => meter.metrics },
  };
}
