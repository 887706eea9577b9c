/** The leader's duty to switch the cluster to another release of Kubernetes. */

import { monotonicNow } from '../../base/host/time.ts';
import { newestRelease, oldestRelease } from '../../base/kubernetes-release.ts';
import type { Store } from '../../datastore/store.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { addFeatures, readFeatures } from '../members/features.ts';
import { type Report, type ReportBook, roleIn } from '../members/reports.ts';
import { predecessorsKey, readRoster } from '../members/roster.ts';
import { readRanges } from '../network/ranges-record.ts';
import { readEdition } from '../previous-records.ts';
import { mayOutdatedWrite } from './outdated-writes.ts';
import { planRelease, type ReleaseObservation } from './plan-release.ts';
import { featureOf, readRelease, releaseKey } from './release-record.ts';

interface Options {
  readonly context: MemberContext;
  readonly book: ReportBook;
  readonly ownReport: () => Report;
  /** The datastore with the objects of the Kubernetes API. */
  readonly objects: Store;
}

export class ReleaseDuty {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  warnings(): readonly string[] {
    const { settings, replica } = this.#options.context;
    if (!settings.now.api.enabled || readRanges(replica.machine.view).services === null) return [];
    return [planRelease(this.#observe()).warning ?? []].flat();
  }

  /** Throws `StoreError`. */
  async run(): Promise<void> {
    // The first machines of a new cluster may still be joining.
    if (readRanges(this.#options.context.replica.machine.view).services === null) return;
    await this.#keep(planRelease(this.#observe()).release);
  }

  /** Gives a new cluster the newest release before its API starts, unless a first machine cannot serve it. */
  async begin(): Promise<void> {
    const { view } = this.#options.context.replica.machine;
    if (!this.#options.context.settings.now.api.enabled) return;
    if (readEdition(view) === 0 || view.get(predecessorsKey) !== null) return;
    const { current, wanted = newestRelease, members: all } = this.#observe();
    const members = all.filter(({ report }) => report !== null);
    await this.#keep(planRelease({ current, wanted, members }).release);
  }

  /** Throws `RpcError` with the codes of the datastore, which released versions understand. */
  checkWrite(from: NodeId, command: Uint8Array): void {
    const { context, book } = this.#options;
    const { view } = context.replica.machine;
    const release = readRelease(view);
    const report = book.get(from)?.report;
    if (release === oldestRelease || report?.features.includes(featureOf(release))) return;
    // A new leader has no reports yet, but only members that know the release get a seat.
    if (report === undefined && roleIn(context.replica.status().configuration, from) !== 'spare') return;
    const name = readRoster(view).find(({ id }) => id === from)?.name ?? from;
    if (mayOutdatedWrite(command, name)) return;
    if (report === undefined) throw new RpcError('notLeader', `The leader has no report of ${name} yet.`);
    throw new RpcError(
      'invalid',
      `${name} runs Trivet ${report.version}, which cannot write objects of Kubernetes ${release}: update it, or ask another machine.`,
    );
  }

  #observe(): ReleaseObservation {
    const { context, book, ownReport } = this.#options;
    const { view } = context.replica.machine;
    const current = readRelease(view);
    const members = (current === newestRelease ? [] : readRoster(view)).map(({ id, name }) => {
      if (id === context.identity.id) return { name, report: ownReport() };
      return { name, report: book.isFresh(id, monotonicNow()) ? (book.get(id)?.report ?? null) : null };
    });
    return { current, wanted: context.settings.now.api.version, members };
  }

  /** The feature comes last. So a leader repeats a switch that was interrupted, also after a restore. */
  async #keep(release: string): Promise<void> {
    const { context, objects } = this.#options;
    const feature = featureOf(release);
    if (release === oldestRelease || readFeatures(context.replica.machine.view).includes(feature)) return;
    const success = [
      { operation: 'put', key: releaseKey, value: new TextEncoder().encode(release) },
    ] as const;
    await context.store.transact({ success });
    if (context.settings.now.datastore.etcd) await objects.transact({ success });
    await addFeatures(context, [feature]);
  }
}
