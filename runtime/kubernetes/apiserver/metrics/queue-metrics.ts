/**
 * The metrics of the controllers' work queues, named like those of Kubernetes' own controllers.
 * (k8s.io/component-base/metrics/prometheus/workqueue)
 */
import { type Metric, openCounter, openGauge, openHistogram } from './metric-types.ts';

/** Records the events of one queue. */
export interface QueueMeter {
  /** Called with the number of waiting keys whenever it changes. */
  readonly depth: (waiting: number) => void;
  readonly added: () => void;
  /** Called when work on a key begins, with the time that the key has waited. */
  readonly began: (waitedSeconds: number) => void;
  readonly ended: (seconds: number) => void;
  /** Called when work on a key has failed and will be repeated. */
  readonly failed: () => void;
}

const bounds = [1e-8, 1e-7, 1e-6, 1e-5, 1e-4, 1e-3, 1e-2, 1e-1, 1, 10, 1000];
const labels = ['name'];

export function measureQueues(): {
  /** `meterOf` takes the name of a controller. */
  readonly meterOf: (name: string) => QueueMeter;
  readonly metrics: readonly Metric[];
} {
  const depth = openGauge({
    name: 'workqueue_depth',
    help: 'Number of keys (names of objects) that wait for a worker.',
    labels,
  });
  const adds = openCounter({
    name: 'workqueue_adds_total',
    help: 'Number of keys that were added to the queue.',
    labels,
  });
  const retries = openCounter({
    name: 'workqueue_retries_total',
    help: 'Number of times that a key was tried again after an error.',
    labels,
  });
  const waits = openHistogram(
    { name: 'workqueue_queue_duration_seconds', help: 'Seconds that a key waits for a worker.', labels },
    bounds,
  );
  const works = openHistogram(
    { name: 'workqueue_work_duration_seconds', help: 'Seconds of work on a key.', labels },
    bounds,
  );
  return {
    metrics: [depth, adds, retries, waits, works],
    meterOf: (name) => ({
      depth: depth.of(name).observe,
      added: adds.of(name).add,
      began: waits.of(name).observe,
      ended: works.of(name).observe,
      failed: retries.of(name).add,
    }),
  };
}
