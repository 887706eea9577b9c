/** The metrics of the scheduler, named like kube-scheduler's. They outlast a term as the leader. */
import { type Metric, openCounter, openHistogram } from '../apiserver/metrics/metric-types.ts';
import type { SchedulingQueue } from './scheduling-queue.ts';

export type SchedulerMeter = ReturnType<typeof measureScheduler>;
export type AttemptResult = 'scheduled' | 'unschedulable' | 'error';

const bounds = Array.from({ length: 11 }, (_, index) => 4 ** index / 1000);
/** Pods with more attempts share one label. */
const maxAttempts = 15;

export function measureScheduler() {
  const seconds = (name: string, help: string, labels: readonly string[]) =>
    openHistogram({ name: `scheduler_${name}_duration_seconds`, help, labels }, bounds);
  const labels = ['profile', 'result'];
  const attempts = openCounter({
    name: 'scheduler_schedule_attempts_total',
    help: 'Number of attempts to place a pod.',
    labels,
  });
  const attempt = seconds('scheduling_attempt', 'Seconds of one attempt, with the binding.', labels);
  const algorithm = seconds('scheduling_algorithm', 'Seconds to choose a node.', []);
  const whole = seconds('pod_scheduling_sli', 'Seconds from the queue to the binding.', ['attempts']);
  let leading: { readonly queue: SchedulingQueue; readonly signal: AbortSignal } | null = null;
  const pending: Metric = {
    name: 'scheduler_pending_pods',
    help: 'Number of pods that wait for a node.',
    type: 'gauge',
    read: () =>
      Object.entries(leading?.queue.sizes() ?? {}).map(([queue, value]) => ({ labels: { queue }, value })),
  };
  return {
    metrics: [attempts, attempt, algorithm, whole, pending],
    follow: (queue: SchedulingQueue, signal: AbortSignal): void => {
      leading = { queue, signal };
      signal.addEventListener('abort', () => {
        if (leading?.signal === signal) leading = null;
      });
    },
    chose: algorithm.of().observe,
    attempted: (profile: string, result: AttemptResult, seconds: number): void => {
      attempts.of(profile, result).add();
      attempt.of(profile, result).observe(seconds);
    },
    placed: (count: number, seconds: number): void =>
      whole.of(count < maxAttempts ? String(count) : `${maxAttempts}+`).observe(seconds),
  };
}
