/** Reads the state of a copy from its programs. */
import { senderPath } from '../objects/programs.ts';
import { type AskCopy, query } from './ask-copy.ts';

export interface Health {
  readonly sizeBytes: number;
  readonly isDiskFull: boolean;
  readonly isAtSeriesLimit: boolean;
  /** The time on the copy's clock. */
  readonly nowSeconds: number;
  /** The sum of all steps of that clock since the copy has started. */
  readonly steppedSeconds: number;
  readonly failedTargets: readonly FailedTarget[];
  /** The failed requests of remote write since the copy has started. */
  readonly failedSends: number;
}

export interface FailedTarget {
  /** Such as `the pod shop/web`. */
  readonly name: string;
  readonly node: string;
  readonly error: string;
}

interface Target {
  readonly labels: Readonly<Record<string, string>>;
  readonly lastError: string;
}

export async function readHealth(ask: AskCopy, hasSender: boolean): Promise<Health> {
  const listed = await ask('/api/v1/targets', new URLSearchParams({ state: 'active' }));
  const targets: readonly Target[] = JSON.parse(listed).data.activeTargets;
  const churning = await query(ask, 'scrape_series_limit_samples_dropped > 0');
  const sender = sumsOf(hasSender ? await ask(`${senderPath}/metrics`) : '');
  const own = sumsOf(await ask('/metrics'));
  const nowSeconds = (await query(ask, 'vector(1)'))[0]?.value[0] ?? 0;
  return {
    sizeBytes: own('vm_data_size_bytes'),
    isDiskFull: own('vm_storage_is_read_only') > 0,
    isAtSeriesLimit: ['hourly', 'daily'].some(
      (span) => own(`vm_${span}_series_limit_current_series`) >= own(`vm_${span}_series_limit_max_series`),
    ),
    nowSeconds,
    steppedSeconds: nowSeconds - own('vm_app_start_timestamp') - own('vm_app_uptime_seconds'),
    failedTargets: [
      ...targets.flatMap(({ labels, lastError: error }) => (error ? failureOf(labels, error) : [])),
      ...churning.map(({ metric }) => failureOf(metric, 'series_limit')),
    ],
    failedSends:
      sender('vmagent_remotewrite_retries_count_total') + sender('vmagent_remotewrite_packets_dropped_total'),
  };
}

function failureOf(labels: Target['labels'], error: string): FailedTarget {
  return { name: nameOf(labels), node: labels.node ?? labels.instance ?? '', error };
}

function nameOf({ namespace, pod, instance, job }: Target['labels']): string {
  if (job === 'kube-state-metrics') return 'the API’s objects';
  return pod === undefined ? `the node ${instance}` : `the pod ${namespace}/${pod}`;
}

/** Returns a function that adds all series of one name in a page of metrics. */
function sumsOf(page: string): (name: string) => number {
  return (name) =>
    [...page.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'gm'))].reduce(
      (sum, [, value]) => sum + Number(value),
      0,
    );
}
