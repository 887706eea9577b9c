/** Stops all processes of pods for a moment, so that a backup reads the files of one instant. */
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { askHelper, HelperError, type HelperRequest } from '../../../base/helper.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { cgroupOf } from '../container/pod-groups.ts';

export class PodFreezer {
  readonly #helper: string;
  readonly #now: () => number;
  /** By UID, when the pods of the latest freeze were thawed, or will be at the latest. */
  #thawedAt = new Map<string, number>();

  /** @param now monotonic milliseconds */
  constructor(helperSocket: string, now: () => number) {
    this.#helper = helperSocket;
    this.#now = now;
  }

  /** Probes that have met a frozen pod do not count. */
  readonly wasFrozenSince = (uid: string, milliseconds: number): boolean =>
    (this.#thawedAt.get(uid) ?? Number.NEGATIVE_INFINITY) >= milliseconds;

  /**
   * The helper thaws the pods after `seconds`, or if the agent dies. `work` then continues, and `hasHeld` is
   * false. Await the result before the next call.
   * @throws HelperError
   */
  async whileFrozen<Result>(pods: readonly Pod[], seconds: number, work: () => Promise<Result>) {
    const uids = pods.map(({ metadata }) => metadata?.uid ?? '');
    const input = pods.map(({ spec = { containers: [] } }, at) => cgroupOf(spec, uids[at]!)).join('\n');
    const request: HelperRequest = { operation: 'freezeCgroups', input, seconds };
    const limit = this.#now() + seconds * 1000;
    this.#thawedAt = new Map(uids.map((uid) => [uid, limit]));
    const socket = connect(this.#helper).on('error', () => {});
    // A helper that was killed has thawed nothing. A freeze whose connection closes at once does that.
    const thaw = () => void askHelper({ ...request, seconds: 1 }, this.#helper).catch(() => {});
    socket.once('close', thaw).write(`${JSON.stringify(request)}\n`);
    try {
      const { value = '{}' } = await createInterface(socket)[Symbol.asyncIterator]().next();
      const { ok, error = 'ETIMEDOUT', message = 'The pod has not stopped in time' } = JSON.parse(value);
      if (!ok) throw new HelperError(error, message);
      const result = await work();
      return { result, hasHeld: socket.readable && this.#now() < limit };
    } finally {
      socket.off('close', thaw);
      if (!socket.closed) await new Promise((resolve) => socket.end().once('close', resolve));
      this.#thawedAt = new Map(uids.map((uid) => [uid, this.#now()]));
    }
  }
}
