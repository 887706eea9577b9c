/** Looks after one running pod: records the rules, limits the size of its history, and finds its problems. */
import type { Clock } from '../../../base/clock.ts';
import type { Settings } from '../names.ts';
import { type AskCopy, query } from './ask-copy.ts';
import { explainHealth } from './explain-health.ts';
import { type Health, readHealth } from './read-health.ts';
import { recordRules } from './record-rules.ts';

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
