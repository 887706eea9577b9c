/** Describes the problems of a copy. A sentence stays the same while its problem lasts. Pure. */
import { namespace, ownName, type Settings } from '../names.ts';
import { seriesPerPod } from '../objects/scrape-config.ts';
import type { FailedTarget, Health } from './read-health.ts';

export interface Findings {
  readonly node: string;
  readonly health: Health;
  /** The result of the previous check. */
  readonly before: Health | null;
  readonly retentionDays: number;
  readonly hasClockTrouble: boolean;
  readonly hasFailedSends: boolean;
}

/** Further targets share one sentence. */
const maxNamedTargets = 5;
const raise = (setting: string): string => `trivet enable monitoring --set ${setting}=NUMBER`;

export function explainHealth(findings: Findings, settings: Settings): readonly string[] {
  const { node, health, before, retentionDays } = findings;
  const { maxMegabytes, maxSeries } = settings;
  const history = `The metrics history on ${node}`;
  // A single failure is normal while a pod starts.
  const lasting = health.failedTargets.filter(({ name }) =>
    before?.failedTargets.some((one) => one.name === name),
  );
  const targets = [...new Set(lasting.map((target) => explainTarget(target, settings)))].sort();
  return [
    health.isDiskFull &&
      `${history} stores nothing new, because the disk is nearly full. Free space on that machine.`,
    retentionDays < settings.retentionDays &&
      `${history} keeps only ${retentionDays} of ${settings.retentionDays} days, to fit in ${maxMegabytes} MB. Lower retentionDays, or allow more: ${raise('maxMegabytes')}`,
    retentionDays === 1 &&
      health.sizeBytes > maxMegabytes * 1e6 &&
      `${history} needs more than ${maxMegabytes} MB for one day. Take fewer samples: ${raise('intervalSeconds')}`,
    health.isAtSeriesLimit &&
      `The metrics history drops new series, because it has reached its limit of ${maxSeries}. Scrape fewer pods, or allow more: ${raise('maxSeries')}`,
    findings.hasClockTrouble &&
      `${history} has samples at wrong times, because the machine’s clock was wrong or has jumped in the last hour. Check its time servers.`,
    findings.hasFailedSends &&
      `Metrics cannot be sent to ${URL.parse(settings.remoteWrite)?.host}. See why: kubectl -n ${namespace} logs service/${ownName} -c vmagent`,
    ...targets.slice(0, maxNamedTargets),
    targets.length > maxNamedTargets &&
      'The metrics of further targets are missing. The query "up == 0" lists them.',
  ].filter((text) => text !== false);
}

/** Never repeats the error, because it can contain any text from the pod. */
function explainTarget({ name, error }: FailedTarget, settings: Settings): string {
  const status = /unexpected status code[^"]*"[^"]*": (\d{3})/.exec(error)?.[1];
  if (status === undefined && /sample_limit|series_limit|max_scrape_size|maxScrapeSize/.test(error))
    return `Metrics of ${name} are dropped, because it has more than ${seriesPerPod(settings)} series. Reduce them, or allow more: ${raise('maxSeries')}`;
  const remedy = name.startsWith('the pod')
    ? 'Check the annotations prometheus.io/port and prometheus.io/path, and network policies.'
    : 'Check that pods reach the ports 10250 and 6443 of the machines.';
  return `Metrics of ${name} cannot be read${status === undefined ? '' : ` (HTTP status ${status})`}. ${remedy}`;
}
