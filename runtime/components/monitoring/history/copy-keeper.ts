/** Looks after one running pod: records the rules, limits the size of its history, and finds its problems. */
import type { Clock } from '../../../base/clock.ts';
import { namespace, ownName, type Settings } from '../names.ts';
import { seriesPerPod } from '../objects/scrape-config.ts';
import { type AskCopy, query } from './ask-copy.ts';
import { type FailedTarget, type Health, readHealth } from './read-health.ts';
import { type Rule, ruleGroups } from './rules.ts';

export interface KeeperOptions {
  readonly ask: AskCopy;
  readonly node: string;
  readonly hasSender: boolean;
  /** Lowers the retention, which replaces the pod. */
  readonly shorten: (days: number) => Promise<void>;
  /** Whether the machine with this name is online. `trivet status` already reports the others. */
  readonly isOnline: (node: string) => boolean;
  readonly clock: Clock;
}

const minute = 60_000;
const maxClockErrorSeconds = 120;
/** The time that a merge gets to free space. */
const mergeMilliseconds = 10 * minute;
/** A merge writes the whole history again. If the next one is needed sooner, the retention is too long. */
const mergeEveryMilliseconds = 24 * 60 * minute;

/** Further targets share one sentence. */
const maxNamedTargets = 5;
const raise = (setting: string): string => `trivet enable monitoring --set ${setting}=NUMBER`;

export class CopyKeeper {
  readonly #options: KeeperOptions;
  #health: Health | null = null;
  #mergedAt = -Infinity;
  #clockTroubleAt = -Infinity;
  #failedSendAt = -Infinity;
  problems: readonly string[] = [];

  constructor(options: KeeperOptions) {
    this.#options = options;
  }

  /** Rejects if the copy does not answer. */
  async check(settings: Settings, retentionDays: number): Promise<void> {
    const { ask, node, hasSender, isOnline, clock } = this.#options;
    const [before, read] = [this.#health, await readHealth(ask, hasSender)];
    const health = { ...read, failedTargets: read.failedTargets.filter((target) => isOnline(target.node)) };
    this.#health = health;
    const now = clock.now();
    const errors = [
      health.nowSeconds - clock.wallNow() / 1000,
      health.steppedSeconds - (before ?? health).steppedSeconds,
    ];
    if (errors.some((seconds) => Math.abs(seconds) > maxClockErrorSeconds)) this.#clockTroubleAt = now;
    if (health.failedSends > (before ?? health).failedSends) this.#failedSendAt = now;
    const hasClockTrouble = now - this.#clockTroubleAt < 60 * minute;
    // vmagent waits for up to two minutes between its failures.
    const hasFailedSends = now - this.#failedSendAt < 3 * minute;
    this.problems = explainHealth(
      { node, health, before, retentionDays, hasClockTrouble, hasFailedSends },
      settings,
    );
    if (health.isDiskFull) return;
    if (health.sizeBytes > settings.maxMegabytes * 1e6) await this.#shrink(retentionDays);
    await recordRules(ask);
  }

  /** VictoriaMetrics has no limit in bytes, and frees expired samples only when it merges their files. */
  async #shrink(retentionDays: number): Promise<void> {
    const { ask, shorten, clock } = this.#options;
    const sinceMerge = clock.now() - this.#mergedAt;
    if (sinceMerge > mergeEveryMilliseconds) {
      await ask('/internal/force_merge');
      this.#mergedAt = clock.now();
    } else if (sinceMerge > mergeMilliseconds && retentionDays > 1) {
      // A retention that is longer than the history would free nothing.
      const [oldest] = await query(
        ask,
        `time() - min(tfirst_over_time(up{job="apiserver"}[${retentionDays}d]))`,
      );
      const days = oldest === undefined ? retentionDays : Number(oldest.value[1]) / 86_400;
      await shorten(Math.max(1, Math.floor(days * 0.75)));
    }
  }
}

/**
 * Lets a copy evaluate the recording rules, and stores the results in it. A group that fails does not hold up
 * the others. Rejects with the first error.
 */
export async function recordRules(ask: AskCopy): Promise<void> {
  const errors: unknown[] = [];
  for (const group of ruleGroups) await recordGroup(ask, group).catch((error) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}

async function recordGroup(ask: AskCopy, rules: readonly Rule[]): Promise<void> {
  const named = rules.map(([name, expression]) => `alias(${expression},"${name}")`);
  const lines = (await query(ask, `union(${named.join(',')})`))
    .filter(({ value }) => Number.isFinite(Number(value[1])))
    .map(({ metric, value: [seconds, value] }) =>
      JSON.stringify({ metric, values: [Number(value)], timestamps: [Math.round(seconds * 1000)] }),
    );
  if (lines.length > 0) await ask('/api/v1/import', lines.join('\n'));
}

interface Findings {
  readonly node: string;
  readonly health: Health;
  /** The result of the previous check. */
  readonly before: Health | null;
  readonly retentionDays: number;
  readonly hasClockTrouble: boolean;
  readonly hasFailedSends: boolean;
}

/** Describes the problems of a copy. A sentence stays the same while its problem lasts. */
function explainHealth(findings: Findings, settings: Settings): readonly string[] {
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
