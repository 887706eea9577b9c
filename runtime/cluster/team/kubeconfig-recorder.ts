/**
 * Gets the kubeconfigs that this node signs into the team's record. Without a quorum, their rows wait on the
 * node's disk, and are sent again until a leader has decided.
 */

import path from 'node:path';
import * as z from 'zod';
import { readTextIfPresent, writeFileDurablySoon } from '../../base/files/durable.ts';
import { clearTimeout, setTimeout } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import { recordingForPreviousVersion } from '../../base/previous-version.ts';
import { defineRecord } from '../../base/records/record.ts';
import { within } from '../../base/within.ts';
import type { KubeconfigRow } from '../../config/team.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { MemberContext } from '../member-context.ts';
import { maxKubeconfigs } from './plan-kubeconfigs.ts';
import { type RecordAnswer, type RecordParams, recordAnswer, recordParams } from './protocol.ts';
import { readTeam } from './stored-team.ts';

const retryMilliseconds = 2_000;

export const pendingKubeconfigsRecord = defineRecord({
  title: 'the kubeconfigs that wait for a quorum',
  place: { file: 'pending-kubeconfigs.json' },
  version: 1,
  schema: z.array(recordParams.shape.row).readonly(),
  empty: [],
  whenDamaged: { advice: 'Create the kubeconfigs again that were made without a quorum.' },
});

export class KubeconfigRecorder {
  readonly #context: MemberContext;
  readonly #askLeader: (params: RecordParams) => Promise<unknown>;
  readonly #patienceMilliseconds: number;
  readonly #file: string;
  #pending: readonly KubeconfigRow[] = [];
  #saved = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** @param patienceMilliseconds after this time, the operator gets the kubeconfig as without a quorum */
  constructor(
    context: MemberContext,
    askLeader: (params: RecordParams) => Promise<unknown>,
    patienceMilliseconds = 8_000,
  ) {
    this.#patienceMilliseconds = patienceMilliseconds;
    this.#context = context;
    this.#askLeader = askLeader;
    this.#file = path.join(context.settings.now.dataDirectory, 'pending-kubeconfigs.json');
    try {
      this.#pending = pendingKubeconfigsRecord.decode(readTextIfPresent(this.#file));
    } catch (error) {
      context.log.warn(messageOf(error));
    }
    this.#schedule();
  }

  /** Throws `RpcError`. */
  async record(row: KubeconfigRow): Promise<RecordAnswer & { isListed: boolean }> {
    try {
      const asking = this.#askLeader({ row, ...recordingForPreviousVersion }).then((result) => ({ result }));
      const reply = await within(this.#patienceMilliseconds, asking);
      if (reply === null) throw new RpcError('unavailable', 'The leader does not answer.');
      return { ...recordAnswer.parse(reply.result), isListed: true };
    } catch (error) {
      if (hasCode(error, 'refused')) throw error;
      const { view } = this.#context.replica.machine;
      if (this.#pending.filter(({ owner }) => owner === row.owner).length >= maxKubeconfigs)
        throw new RpcError(
          'refused',
          `${maxKubeconfigs} of your kubeconfigs wait for a quorum: use one of them.`,
        );
      await this.#keep([...this.#pending, row]);
      this.#schedule();
      return { serial: readTeam(view).record.serial + 1, displaced: [], isListed: false };
    }
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #schedule(): void {
    if (this.#isClosed || this.#pending.length === 0) return;
    this.#timer ??= setTimeout(() => void this.#sendPending(), retryMilliseconds);
  }

  async #sendPending(): Promise<void> {
    for (const row of this.#pending) {
      const isDecided = await this.#askLeader({ row, ...recordingForPreviousVersion }).then(
        () => true,
        (error: unknown) => hasCode(error, 'refused'),
      );
      if (!isDecided || this.#isClosed) break;
      await this.#keep(this.#pending.filter((other) => other !== row));
    }
    this.#timer = undefined;
    this.#schedule();
  }

  /** A full disk must not keep the operator out, so the rows then wait only in memory. */
  #keep(rows: readonly KubeconfigRow[]): Promise<void> {
    this.#pending = rows;
    this.#saved = this.#saved
      .then(() => writeFileDurablySoon(this.#file, pendingKubeconfigsRecord.encode(rows)))
      .catch((error: unknown) =>
        this.#context.log.warn(`${this.#file} cannot be written: ${messageOf(error)}`),
      );
    return this.#saved;
  }
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof RpcError && error.code === code;
}
