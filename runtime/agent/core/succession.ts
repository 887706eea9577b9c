/** Lets a member leave a cluster that a recovery or a restore has replaced. */

import { monotonicNow } from '../../base/host/time.ts';
import { isHeld } from '../../cluster/backup/held-cluster.ts';
import { isOfMember } from '../../cluster/vouchers/admission.ts';
import type { Charter } from '../../cluster/vouchers/proof.ts';
import { followSuccessor } from '../damaged-data.ts';
import type { CoreState } from './core-state.ts';

/**
 * After this time without a leader, the node may leave its cluster and join the cluster that has replaced it
 * (the successor).
 */
const withoutLeaderMilliseconds = 8_000;

export class Succession {
  readonly #node: CoreState;
  #lastLed = monotonicNow();

  constructor(node: CoreState) {
    this.#node = node;
  }

  /** Call this regularly, to record when the cluster last had a leader. */
  tick(): void {
    if (this.#node.hasLeader) this.#lastLed = monotonicNow();
  }

  /**
   * Moves this node from its old cluster to the successor cluster. The node moves only if the old cluster has
   * no leader, or has only waited for that restore. Otherwise both clusters are alive, and a person must
   * decide.
   */
  follow(successor: string, charter: Charter | null): void {
    const member = this.#node.member;
    if (member === null) return;
    const isAlive = member.leader() !== null || monotonicNow() - this.#lastLed < withoutLeaderMilliseconds;
    if (isAlive && !isHeld(member.view)) return;
    if (this.#node.guard?.mayFollow(successor, charter, (id) => isOfMember(member.view, id)) === false)
      return;
    this.#node.member = null;
    const { clusterId } = member;
    void member
      .close()
      .then(() => this.#node.fail(followSuccessor(this.#node.config.dataDirectory, clusterId, successor)))
      .catch(this.#node.fail);
  }
}
