/**
 * Collects the facts from which the leader plans the roles: the members' reports, their progress in
 * consensus, and their liveness.
 */

import { monotonicNow } from '../../base/host/time.ts';
import { loadCost } from '../../datastore/roles/placement.ts';
import { type ObservedNode, planRoles, type RolePlan } from '../../datastore/roles/plan-roles.ts';
import type { NodeId, RaftStatus } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { requiredProtocol } from '../previous-records.ts';
import { isOutdated, readFeatures } from './features.ts';
import type { Liveness } from './liveness.ts';
import type { Report, ReportBook } from './reports.ts';
import { type Member, readMember, readRemoving, readRoster } from './roster.ts';

/** A learner that lacks at most this many entries of the log may take a voter's seat. */
const caughtUpEntries = 200;

export class RoleObserver {
  readonly #context: MemberContext;
  readonly #ownReport: () => Report;
  readonly #book: ReportBook;
  readonly #liveness: Liveness;

  constructor(context: MemberContext, ownReport: () => Report, book: ReportBook, liveness: Liveness) {
    this.#context = context;
    this.#ownReport = ownReport;
    this.#book = book;
    this.#liveness = liveness;
  }

  /** Returns the roles to change to; null if they cannot be improved. */
  plan(status: RaftStatus): RolePlan | null {
    const { replica, settings, identity } = this.#context;
    const { view } = replica.machine;
    const removing = new Set(readRemoving(view).map(({ id }) => id));
    return planRoles({
      leader: identity.id,
      configuration: status.configuration,
      nodes: this.candidates().map((member) => ({
        ...this.#observe(member, status),
        removing: removing.has(member.id),
      })),
      roles: settings.now.roles,
    });
  }

  /** The members that may hold data, and therefore vote. Any other member that has a seat loses the seat. */
  candidates(): readonly Member[] {
    const { view } = this.#context.replica.machine;
    const features = readFeatures(view);
    return readRoster(view).filter(
      (member) =>
        !member.spareOnly &&
        !isOutdated(features, this.reportOf(member.id), requiredProtocol(this.#context.replica.machine.view)),
    );
  }

  /** The node's last report. */
  reportOf(id: NodeId): Report | null {
    const isSelf = id === this.#context.identity.id;
    return isSelf ? this.#ownReport() : (this.#book.get(id)?.report ?? null);
  }

  isLeaving(id: NodeId): boolean {
    return this.reportOf(id)?.leaving ?? false;
  }

  isWitness(id: NodeId): boolean {
    return (this.reportOf(id) ?? readMember(this.#context.replica.machine.view, id))?.isWitness === true;
  }

  #observe({ id, failureDomain, weight }: Member, status: RaftStatus): Omit<ObservedNode, 'removing'> {
    const now = monotonicNow();
    const report = this.reportOf(id);
    const disk = report?.load?.syncMilliseconds ?? null;
    return {
      id,
      failureDomain,
      weight,
      isWitness: this.isWitness(id),
      online: !this.#liveness.isLost(id, status, now),
      steady: this.#liveness.isSteady(id, now),
      caughtUp: id === status.id || isCaughtUp(id, status),
      // A node with a problem, such as a bad disk, is treated like one that leaves, so that a healthy node
      // gets its seat.
      leaving: (report?.leaving ?? false) || (report?.problem ?? null) !== null,
      cost: report?.load && disk !== null ? loadCost({ ...report.load, syncMilliseconds: disk }) : null,
    };
  }
}

function isCaughtUp(id: NodeId, status: RaftStatus): boolean {
  const progress = status.progress.find((each) => each.id === id);
  return (
    progress !== undefined &&
    progress.state === 'replicate' &&
    progress.match + caughtUpEntries >= status.lastIndex
  );
}
