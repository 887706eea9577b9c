/** Carries out the leader's plan of the roles. Hands the leadership over if this leader must give it up. */

import { backoff } from '../../base/backoff.ts';
import { monotonicNow } from '../../base/host/time.ts';
import type { NodeId, RaftStatus } from '../../raft/types.ts';
import { chooseHeir } from '../heir.ts';
import type { MemberContext } from '../member-context.ts';
import type { ReportBook } from './reports.ts';
import type { RoleObserver } from './role-observer.ts';
import { readRemoving } from './roster.ts';

/** These three count election timeouts. */
const firstPause = 4;
const maxPause = 1_200;
const provenAfter = 20;
/** Writes wait while the target of a transfer catches up, so it may lack at most this many entries. */
const maxLagEntries = 200;

interface HandOverLook {
  readonly status: Pick<RaftStatus, 'id' | 'configuration' | 'progress' | 'lastIndex'>;
  readonly electionTicks: number;
  readonly electionMilliseconds: number;
  /** Whether this voter would keep the leadership. */
  readonly isFit: (id: NodeId) => boolean;
}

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

/**
 * Decides when a leading witness hands the leadership on. A transfer stops all writes for up to an election
 * timeout, and its target may reach no majority. So the pause between attempts doubles, until another node
 * has led for a while. The caller passes the time.
 */
export class WitnessHandOver {
  readonly #triedAt = new Map<NodeId, number>();
  #attempts = 0;
  #nextAt = 0;
  #followsSince: number | null = null;

  /** Call this regularly while the witness does not lead. */
  follow(hasLeader: boolean, electionMilliseconds: number, now: number): void {
    this.#followsSince = hasLeader ? (this.#followsSince ?? now) : null;
    if (now - (this.#followsSince ?? now) < provenAfter * electionMilliseconds) return;
    [this.#attempts, this.#nextAt] = [0, 0];
    this.#triedAt.clear();
  }

  /** Returns the target of a transfer that must begin now; null if the witness goes on leading. */
  next({ status, electionTicks, electionMilliseconds, isFit }: HandOverLook, now: number): NodeId | null {
    this.#followsSince = null;
    if (now < this.#nextAt) return null;
    const triedAt = (id: NodeId): number => this.#triedAt.get(id) ?? -1;
    const [heir] = status.progress
      .filter(({ id }) => id !== status.id && status.configuration.voters.includes(id) && isFit(id))
      .filter(({ state, silentTicks }) => state === 'replicate' && silentTicks < electionTicks)
      .filter(({ match }) => match + maxLagEntries >= status.lastIndex)
      .sort((a, b) => triedAt(a.id) - triedAt(b.id) || b.match - a.match);
    if (heir === undefined) return null;
    this.#nextAt = now + backoff(this.#attempts, { first: firstPause, max: maxPause }) * electionMilliseconds;
    this.#attempts += 1;
    this.#triedAt.set(heir.id, now);
    return heir.id;
  }
}
