/** Handles requests of other nodes to this node's store, as the leader or as a follower. */
import * as z from 'zod';
import type { NodeId } from '../raft/types.ts';
import type { LiveStream } from './live-stream.ts';
import type { LocalCore } from './local-core.ts';
import type { SnapshotReaders } from './snapshot-readers.ts';
import { decodeCommand } from './state-machine/command-codec.ts';
import { findProblem } from './state-machine/commands.ts';
import type { ChangesPage } from './state-machine/reading.ts';
import { encodeResult } from './state-machine/result-codec.ts';
import { StoreError } from './store.ts';

export interface StoreServiceParts {
  readonly local: LocalCore;
  readonly live: LiveStream;
  readonly snapshots: SnapshotReaders;
  /**
   * Makes the leader send the newest entry and its commit to a follower without delay. The follower that
   * forwarded a command answers its client only after it has applied the command.
   */
  readonly hurry: (follower: NodeId) => void;
}

const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);
const whole = z.int().min(0);
const pageParams = z.object({
  key: bytes,
  end: bytes.optional(),
  revision: whole,
  /** Members of all versions send this name. */
  mostItems: whole,
  keysOnly: z.boolean(),
  count: z.boolean(),
});
const changesParams = z.object({ from: whole, previous: z.boolean(), wait: whole.max(60_000) });
const pieceParams = z.object({ id: whole, offset: whole });
const idParams = z.object({ id: whole });
const leaseParams = z.object({ id: whole, withKeys: z.boolean() });

export class StoreService {
  readonly #parts: StoreServiceParts;

  constructor(parts: StoreServiceParts) {
    this.#parts = parts;
  }

  /** Returns null if the method does not belong to the store. */
  serve(method: string, params: Record<string, unknown>, from: NodeId): Promise<unknown> | null {
    const { local, snapshots } = this.#parts;
    switch (method) {
      case 'store.propose':
        return this.#propose(params, from);
      case 'store.page': {
        const { mostItems: maxItems, ...query } = pageParams.parse(params);
        return requireReadable(local.page({ end: undefined, ...query, maxItems, serializable: false }));
      }
      case 'store.changes':
        return this.#changes(params);
      case 'store.keepLeaseAlive':
        return requireLeader(local.renewLease(idParams.parse(params).id));
      case 'store.lease': {
        const { id, withKeys } = leaseParams.parse(params);
        return requireLeader(local.lease(id, withKeys));
      }
      case 'store.leases':
        return requireReadable(local.leaseIds());
      case 'store.openSnapshot':
        return snapshots.open();
      case 'store.snapshotPiece': {
        const { id, offset } = pieceParams.parse(params);
        return snapshots.piece(id, offset);
      }
      case 'store.closeSnapshot':
        return snapshots.end(idParams.parse(params).id);
      default:
        return null;
    }
  }

  async #propose(
    { command: data, mayAnswerLate }: Record<string, unknown>,
    from: NodeId,
  ): Promise<Uint8Array> {
    const { local, hurry } = this.#parts;
    const command = data instanceof Uint8Array ? decodeCommand(data) : null;
    if (command === null) throw new StoreError('invalid', 'the command cannot be read by this version');
    const problem = findProblem(command.body);
    if (problem !== null) throw new StoreError(problem.code, problem.text);
    if (!local.leads) throw new StoreError('notLeader', 'This node does not lead.');
    // `propose` appends the entry before it returns, so `hurry` refers to this entry.
    const proposed = local.propose(data as Uint8Array, mayAnswerLate === true ? 'late' : 'now');
    hurry(from);
    const result = await proposed;
    if (result === null) throw new StoreError('unavailable', 'The leader could not commit the command now.');
    return encodeResult(result);
  }

  /** A long poll: returns as soon as there is a change, or without changes after the waiting time. */
  async #changes(params: unknown): Promise<ChangesPage> {
    const { local, live } = this.#parts;
    const { from, previous, wait } = changesParams.parse(params);
    if (local.followsLog) await live.reached(from, wait);
    const page = local.changes(from, previous);
    if (page === null) throw new StoreError('unavailable', 'This node cannot read changes now.');
    return page;
  }
}

async function requireReadable<Result>(work: Promise<Result | null>): Promise<Result> {
  const result = await work;
  if (result === null) throw new StoreError('unavailable', 'This node cannot read now.');
  return result;
}

async function requireLeader<Result>(work: Promise<Result | null>): Promise<Result> {
  const result = await work;
  if (result === null) throw new StoreError('notLeader', 'This node does not lead.');
  return result;
}
