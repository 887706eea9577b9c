/** Carries out the leader's plan of the roles. Hands the leadership over if this leader must give it up. */

import { monotonicNow } from '../../base/host/time.ts';
import type { NodeId, RaftStatus } from '../../raft/types.ts';
import { chooseHeir } from '../heir.ts';
import type { MemberContext } from '../member-context.ts';
import type { ReportBook } from './reports.ts';
import type { RoleObserver } from './role-observer.ts';
import { readRemoving } from './roster.ts';
import { WitnessHandOver } from './witness-hand-over.ts';

export class RoleKeeper {
  readonly #context: MemberContext;
  readonly #book: ReportBook;
  readonly #observer: RoleObserver;
  readonly #handOver = new WitnessHandOver();

  constructor(context: MemberContext, book: ReportBook, observer: RoleObserver) {
    this.#context = context;
    this.#book = book;
    this.#observer = observer;
  }

  /** Proposes the next change of the roles, if one is needed. Call it only on the leader. */
  keep(): void {
    const { replica, sealing, log } = this.#context;
    const status = replica.status();
    if (status.changing || status.transferTarget !== null) return;
    if (this.#givesLeadershipUp(status) || this.#handsOnAsWitness(status)) return;
    const plan = this.#observer.plan(status);
    if (plan === null) return;
    const newVoters = plan.voters.filter((id) => !status.configuration.voters.includes(id));
    if (!sealing.hasGiven(newVoters)) {
      void sealing.give(newVoters).then((given) => {
        if (given && replica.status().role === 'leader') this.keep();
      });
      return;
    }
    const outcome = replica.proposeConfiguration(plan);
    if (outcome.kind === 'accepted')
      log.info({ voters: plan.voters, standbys: plan.learners }, 'changing roles');
  }

  /** Call this in each round in which this node does not lead. */
  follow({ leader }: RaftStatus): void {
    this.#handOver.follow(leader !== null, this.#context.replica.electionMilliseconds, monotonicNow());
  }

  #handsOnAsWitness(status: RaftStatus): boolean {
    const { replica, isWitness, log } = this.#context;
    if (!isWitness) return false;
    const { electionMilliseconds, tickMilliseconds } = replica;
    const removing = readRemoving(replica.machine.view);
    const isFit = (id: NodeId): boolean => {
      const report = this.#book.get(id)?.report;
      return (
        report?.problem === null &&
        !report.isWitness &&
        !report.leaving &&
        !removing.some((one) => one.id === id)
      );
    };
    const electionTicks = electionMilliseconds / tickMilliseconds;
    const heir = this.#handOver.next({ status, electionTicks, electionMilliseconds, isFit }, monotonicNow());
    if (heir === null) return false;
    log.info({ to: heir }, 'this witness hands the leadership on');
    replica.transferLeadership(heir);
    return true;
  }

  /**
   * Hands the leadership over if this leader is being removed or has a bad disk. Returns false if neither is
   * the case. Also returns false if no other voter can lead; the roles must then change first.
   */
  #givesLeadershipUp(status: RaftStatus): boolean {
    const { replica, identity } = this.#context;
    const isRemoved = readRemoving(replica.machine.view).some(({ id }) => id === identity.id);
    const isUnfit = replica.diskProblem !== null;
    if (!isRemoved && !isUnfit) return false;
    const ticks = replica.electionMilliseconds / replica.tickMilliseconds;
    // Skip voters that report a problem or have not reported. Otherwise two voters with bad disks would pass
    // the leadership back and forth for ever.
    const isWorse = (id: NodeId): boolean => isUnfit && this.#book.get(id)?.report.problem !== null;
    const heir = chooseHeir(
      status,
      ticks,
      (id) => this.#observer.isLeaving(id) || isWorse(id),
      (id) => this.#observer.isWitness(id),
    );
    if (heir !== null) replica.transferLeadership(heir);
    return heir !== null;
  }
}
