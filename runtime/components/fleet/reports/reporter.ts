/**
 * Writes the site's report. It first reads the report in the bucket, which tells it the time, and who else
 * reports for this site. Nothing is queued, because only the latest state counts.
 */
import type { Clock } from '../../../base/clock.ts';
import { orNull } from '../../../base/or-null.ts';
import { contentOf } from '../../bucket/bucket.ts';
import { Pace } from '../../bucket/pace.ts';
import { maxFileBytes, pathOf } from '../format/layout.ts';
import { isStored, openReport, type Report, sealReport } from '../format/report.ts';
import type { SiteAccess } from '../site-identity.ts';
import { completeReport, isCoveredBy, type SiteState, stateDigest } from './plan-report.ts';

/** A twin is reported until it has not written for this number of intervals. */
const twinIntervals = 3;

export class Reporter {
  /** The last report that this node has sent. */
  sent: Pick<Report, 'time' | 'backup'> | null = null;
  readonly #clock: Clock;
  readonly #pace: Pace;
  #digest = '';
  #requests = '';
  /** The ID of the last cluster that has reported a restore. */
  #restoring = '';
  #twin: { readonly id: string; readonly until: number } | null = null;

  constructor(clock: Clock, intervalSeconds: () => number) {
    this.#clock = clock;
    this.#pace = new Pace(clock, intervalSeconds);
  }

  get problem(): string | null {
    return this.#pace.problem;
  }

  /** Sends the state if a report is due, or if the state has changed. */
  async offer(site: SiteAccess, state: SiteState, readers: readonly string[]): Promise<void> {
    const digest = stateDigest(state);
    // The next operator's request waits until the report shows that the last one was taken.
    const requests = JSON.stringify(state.requests ?? []);
    const send = async () => {
      await this.#send(site, state, readers);
      this.#digest = digest;
      this.#requests = requests;
    };
    await this.#pace.run(site, send, {
      isUrgent: digest !== this.#digest,
      isImmediate: requests !== this.#requests,
    });
  }

  async #send({ key, bucket }: SiteAccess, state: SiteState, readers: readonly string[]): Promise<void> {
    const path = pathOf('report', key.name);
    const answer = await bucket.send({ method: 'GET', path, maxBytes: maxFileBytes.report });
    // A server may allow only PUT, and a damaged report must be replaced. But a passing failure must not lose
    // the last backup, which only the report names.
    if (answer.status >= 429 && answer.status !== 501) contentOf(answer);
    const previous = orNull(() => openReport(contentOf(answer), key, key.reader));
    const time = bucket.now();
    if (previous !== null && isCoveredBy(state, previous, time)) return;
    const backup = [state.backup, previous?.backup, key.awaits?.backup].find(isStored) ?? state.backup;
    const facts = { site: key.name, time, backup, twin: this.#findTwin(state, previous) };
    const report = completeReport({ ...state, ...facts }, previous, this.#clock.wallNow());
    await bucket.put(path, sealReport(report, key.signer, [...readers, key.reader.publicKey]));
    this.sent = { time, backup };
  }

  /** After a restore, the other cluster's report is older than ours. A twin keeps writing newer ones. */
  #findTwin({ clusterId, intervalSeconds }: SiteState, previous: Report | null): string | null {
    const now = this.#clock.now();
    if (
      previous !== null &&
      previous.clusterId !== clusterId &&
      !this.#isLeaving(previous) &&
      previous.time >= (this.sent?.time ?? Infinity)
    ) {
      const seconds = twinIntervals * Math.max(intervalSeconds, previous.intervalSeconds);
      this.#twin = { id: previous.clusterId, until: now + seconds * 1_000 };
    }
    return this.#twin !== null && now < this.#twin.until ? this.#twin.id : null;
  }

  /** The other blank machines of a replacement report until they have followed the one that has restored. */
  #isLeaving({ clusterId, problems, hasQuorum }: Report): boolean {
    const isRestoring = problems.some(({ code }) => code === 'RestoringSite');
    if (isRestoring) this.#restoring = clusterId;
    return isRestoring || (!hasQuorum && clusterId === this.#restoring);
  }
}
