/**
 * The operations that this node can do itself, as the leader or as a follower. Each method returns null if
 * this node cannot perform the operation now. The caller then tries again, or reports that another node must
 * be asked.
 */

import { within } from '../base/within.ts';
import type { RaftStatus } from '../raft/types.ts';
import type { StoreDependencies } from './clock.ts';
import { type Commands, Proposals } from './commands-in-flight.ts';
import type { WriteAttempt } from './leader-client.ts';
import { Leases } from './leases.ts';
import { LostError, type Urgency } from './pending-work.ts';
import type { Replica } from './replica.ts';
import { SharedQuestion } from './shared-question.ts';
import { encodeBody } from './state-machine/command-codec.ts';
import type { CommandResult } from './state-machine/commands.ts';
import type { KeyRange } from './state-machine/model.ts';
import type { ChangesPage, StoredLease } from './state-machine/reading.ts';
import { type LeaseInfo, StoreError } from './store.ts';
import type { CorePage, CorePageQuery } from './store-core.ts';
import { searchOf, withoutUnwanted } from './value-hint.ts';

/** Time limit of one attempt of any operation. */
export const attemptMilliseconds = 3_000;
const revisionsAtOnce = 500;

export class LocalCore {
  readonly leases: Leases;
  readonly #replica: Replica;
  readonly #commands: Commands;
  readonly #dependencies: StoreDependencies;
  readonly #proposals = new Proposals();
  /** `answer` resolves with true when the local state has everything that was committed before the call. */
  readonly #newest: SharedQuestion;

  constructor(replica: Replica, commands: Commands, dependencies: StoreDependencies) {
    this.#replica = replica;
    this.#commands = commands;
    this.#dependencies = dependencies;
    this.#newest = new SharedQuestion(() => replica.linearize());
    this.leases = new Leases({
      clock: dependencies.clock,
      leadingTerm: () => (this.leads ? replica.status().term : null),
      changes: () => replica.machine.leaseChanges,
      stored: () => replica.machine.view.leases(),
      revoke: (lease) => this.#endLease(lease),
    });
  }

  get leads(): boolean {
    return this.#replica.status().role === 'leader';
  }

  /**
   * Whether the local state is being replicated from the leader. False on a spare, on a node that has lost
   * contact with the leader, and after the replica has stopped.
   */
  get followsLog(): boolean {
    const status = this.#replica.status();
    return status.leader !== null && this.#hasReplica(status);
  }

  /** Whether this node answers the query even without a leader. */
  servesAlone({ serializable, withoutLeader = false }: CorePageQuery): boolean {
    return serializable && withoutLeader && this.#hasReplica(this.#replica.status());
  }

  #hasReplica({ id, configuration }: Pick<RaftStatus, 'id' | 'configuration'>): boolean {
    if (this.#replica.hasStopped) return false;
    const { voters, outgoing, learners } = configuration;
    return voters.includes(id) || outgoing.includes(id) || learners.includes(id);
  }

  /**
   * Proposes an encoded command and waits until it is applied. Returns null if there is no result. The caller
   * may then propose the command again, because a command with the same id is applied only once.
   */
  async propose(data: Uint8Array, urgency?: Urgency): Promise<CommandResult | null> {
    const attempt = await this.tryToPropose(data, urgency);
    return attempt.kind === 'done' ? attempt.result : null;
  }

  /** A command that is still waiting for its result is not proposed again. */
  async tryToPropose(data: Uint8Array, urgency?: Urgency): Promise<WriteAttempt<CommandResult>> {
    const result = this.#proposals.join(data, this.#replica.status().term, () => {
      const outcome = this.#replica.propose(data, urgency);
      return outcome.kind === 'proposed' ? outcome.result : null;
    });
    if (result === null) return { kind: 'notTaken' };
    return new Promise((resolve, reject) => {
      const cancel = this.#dependencies.clock.after(attemptMilliseconds, () => resolve({ kind: 'pending' }));
      result
        .then(
          (done) => resolve({ kind: 'done', result: done }),
          // A `LostError` does not say whether the command was applied. If this node is stopping, for
          // example, other nodes may have the entry.
          (error) => (error instanceof LostError ? resolve({ kind: 'pending' }) : reject(error)),
        )
        .finally(cancel);
    });
  }

  async page(query: CorePageQuery): Promise<CorePage | null> {
    if (!this.servesAlone(query) && !(await this.#isReadable(query.serializable))) return null;
    const { view } = this.#replica.machine;
    const search = searchOf(query.hint);
    const page = view.page(query, search);
    if (page.kind !== 'page') return page;
    const wanted = withoutUnwanted(page, query.hint);
    if (!query.count) return wanted;
    const hasAll = page.next === null && search === null;
    return { ...wanted, count: hasAll ? page.items.length : view.count(query, query.revision) };
  }

  async revision(serializable: boolean): Promise<number | null> {
    if (!(await this.#isReadable(serializable))) return null;
    return this.#replica.machine.view.number('revision');
  }

  async leaseIds(): Promise<readonly number[] | null> {
    if (!(await this.#isReadable(false))) return null;
    return this.#replica.machine.view.leases().map(({ id }) => id);
  }

  /** The changes since a revision that this node has applied so far. */
  changes(from: number, previous: boolean, range?: KeyRange): ChangesPage | null {
    return this.followsLog
      ? this.#replica.machine.view.changes(from, revisionsAtOnce, previous, range)
      : null;
  }

  /**
   * Renews a lease, and returns its TTL in seconds. The TTL restarts at the moment of this call, and the node
   * then confirms that it is still the leader. A later leader restarts the TTL at an even later moment, so
   * the lease never ends too early.
   */
  async renewLease(id: number): Promise<number | null> {
    const since = this.#dependencies.clock.now();
    if (!(await this.#leadsForSure())) return null;
    const seconds = this.leases.renew(id, since);
    if (seconds === null) throw new StoreError('leaseNotFound', `lease ${id} does not exist`);
    return seconds;
  }

  async lease(id: number, withKeys: boolean): Promise<LeaseInfo | null> {
    if (!(await this.#leadsForSure())) return null;
    const { view } = this.#replica.machine;
    const lease = view.lease(id);
    const remaining = this.leases.remaining(id);
    if (lease === null || remaining === null)
      return { id, grantedSeconds: 0, remainingSeconds: -1, keys: [] };
    const keys = withKeys ? view.leaseKeys(id) : [];
    return { id, grantedSeconds: lease.seconds, remainingSeconds: Math.ceil(remaining), keys };
  }

  /** Waits until this node has applied everything that was committed before the call, up to a time limit. */
  async catchUp(milliseconds: number): Promise<void> {
    await within(milliseconds, this.#newest.answer(), this.#dependencies.clock);
  }

  async #isReadable(serializable: boolean): Promise<boolean> {
    return this.followsLog && (serializable || (await this.#newest.answer()));
  }

  async #leadsForSure(): Promise<boolean> {
    return this.leads && (await this.#newest.answer()) && this.leads;
  }

  /**
   * Proposes the end of a lease if this node is still the leader. If another node has become the leader, that
   * node restarts the lease's TTL. `granted` identifies the lease, so that a later lease with the same id is
   * not ended.
   */
  async #endLease(lease: StoredLease): Promise<void> {
    const command = this.#commands.begin(
      encodeBody({ kind: 'revokeLease', lease: lease.id, granted: lease.granted }),
    );
    let result: CommandResult | null = null;
    try {
      result = await this.propose(command.data);
      if (result === null) throw new StoreError('unavailable', 'the end of a lease was not committed');
    } finally {
      command.end(result);
    }
  }
}
