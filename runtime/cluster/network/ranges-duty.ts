/**
 * The leader's duty to choose the cluster's ranges of addresses, and to store them. It waits until all
 * initial machines of the cluster have reported their networks, because the ranges never change afterwards.
 */
import { usualRanges } from '../../base/cluster-network.ts';
import { monotonicNow } from '../../base/host/time.ts';
import type { WantedRanges } from '../../config/ranges-schema.ts';
import type { Store } from '../../datastore/store.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import type { Report, ReportBook } from '../members/reports.ts';
import { readRoster } from '../members/roster.ts';
import { type ChosenRanges, chooseRanges, findOverlap, type MemberNetworks } from './choose-ranges.ts';
import {
  type ClusterRanges,
  encodeRanges,
  isComplete,
  type RangesRecord,
  rangesKey,
  readRanges,
} from './ranges-record.ts';

/** After this time, the leader chooses the ranges even if a machine has not reported. */
const patienceMilliseconds = 10_000;
/** The prefix of the keys under which every version stores Services. */
const servicesPrefix = new TextEncoder().encode('/registry/services/specs/');
const servicesEnd = new TextEncoder().encode('/registry/services/specs0');

export interface RangesDutyOptions {
  readonly context: MemberContext;
  readonly book: ReportBook;
  readonly ownReport: () => Report;
  /** The datastore with the objects of the Kubernetes API. */
  readonly objects: Pick<Store, 'range'>;
  /** Called before the first ranges let the API of a cluster without objects start. */
  readonly beforeFirstStart?: () => Promise<void>;
}

export class RangesDuty {
  readonly #options: RangesDutyOptions;
  #problem = '';
  /** Whether the datastore had Services before the ranges were chosen; null while this is unknown. */
  #hasServices: boolean | null = null;
  /** When this leader first saw that a range is missing. */
  #missingSince: number | null = null;

  constructor(options: RangesDutyOptions) {
    this.#options = options;
  }

  /** The ranges that this leader sends to all members. */
  get ranges(): ClusterRanges {
    return { ...this.#record, problem: this.#problem };
  }

  /** Sentences for `status`. */
  warnings(): readonly string[] {
    const { network } = this.#options.context.settings.now.cluster;
    const members = this.#reported();
    return [
      ...(this.#problem === '' ? [] : [this.#problem]),
      ...explainRanges(this.#record, network, members),
    ];
  }

  /** Clears the state that is valid only while this node leads. */
  clear(): void {
    this.#problem = '';
    this.#hasServices = null;
    this.#missingSince = null;
  }

  /** Throws `StoreError`. */
  async run(): Promise<void> {
    const before = this.#record;
    const after = isComplete(before) ? before : await this.#choose(before);
    const members = this.#reported();
    const isShared =
      before.isShared || (after.services !== null && findOverlap(after.services, members) !== null);
    await this.#store(before, { ...after, isShared });
  }

  get #record(): RangesRecord {
    return readRanges(this.#options.context.replica.machine.view);
  }

  async #choose(before: RangesRecord): Promise<RangesRecord> {
    const { context, objects } = this.#options;
    const { expect, network: wanted } = context.settings.now.cluster;
    const now = monotonicNow();
    this.#missingSince ??= now;
    const reports = this.#reported();
    const roster = readRoster(context.replica.machine.view);
    const query = { key: servicesPrefix, end: servicesEnd, limit: 1, keysOnly: true };
    this.#hasServices ??= (await objects.range(query)).items.length > 0;
    const isEverybodyHere = reports.length >= Math.max(expect, roster.length);
    if (!isEverybodyHere && now - this.#missingSince < patienceMilliseconds) {
      // If there are Services, their range is known without the reports. So store it now, because the API
      // waits for it.
      return this.#hasServices ? { ...before, services: before.services ?? usualRanges.services } : before;
    }
    if (!this.#hasServices && before.services === null) await this.#options.beforeFirstStart?.();
    const { problem, ...chosen } = chooseRanges({
      wanted,
      chosen: before,
      hasUsualServices: this.#hasServices,
      members: reports,
    });
    if (problem !== '' && problem !== this.#problem) context.log.warn(problem);
    this.#problem = problem;
    return { ...before, ...chosen };
  }

  async #store(before: RangesRecord, after: RangesRecord): Promise<void> {
    const { store, replica, log } = this.#options.context;
    const [old, next] = [before, after].map((record) => Buffer.from(encodeRanges(record))) as [
      Buffer,
      Buffer,
    ];
    if (next.equals(old)) return;
    const revision = replica.machine.view.get(rangesKey)?.modifyRevision ?? 0;
    await store.transact({
      compare: [{ target: 'modifyRevision', key: rangesKey, is: revision }],
      success: [{ operation: 'put', key: rangesKey, value: new Uint8Array(next) }],
    });
    log.info({ ...after }, 'the cluster has ranges of addresses for its pods and Services');
  }

  /** The latest reports of all members that are online. */
  #reported(): readonly Report[] {
    const { context, book, ownReport } = this.#options;
    const now = monotonicNow();
    const reportOf = (id: NodeId): Report | null => {
      if (id === context.identity.id) return ownReport();
      return book.isFresh(id, now) ? (book.get(id)?.report ?? null) : null;
    };
    return readRoster(context.replica.machine.view).flatMap(({ id }) => reportOf(id) ?? []);
  }
}

/**
 * Warns of ranges that do not fit the machines or the configuration any more.
 * @returns full sentences for `status`
 */
export function explainRanges(
  chosen: ChosenRanges,
  wanted: WantedRanges,
  members: readonly MemberNetworks[],
): readonly string[] {
  const changed = (['pods', 'services'] as const).flatMap((field) => {
    const [own, other] = [chosen[field], wanted[field]];
    if (own === null || other === undefined || own === other) return [];
    return `The configuration sets cluster.network.${field} to ${other}, but this cluster has used ${own} since it began. This cannot change: set ${own}, or remove the field.`;
  });
  const lost = chosen.pods === null ? null : findOverlap(chosen.pods, members);
  return [
    ...changed,
    ...(lost === null
      ? []
      : [
          `${lost.name} is connected to the network ${lost.network}, but the cluster uses ${chosen.pods} for its pods: the machines and pods cannot reach all addresses of that network. Give the network other addresses, or connect the machine to another one.`,
        ]),
  ];
}
