/**
 * The key that seals the cluster's secrets in the datastore, such as the CA's private key. It is random, and
 * only voters have it, each in a file. The leader gives it to a node before the node may vote, so that the
 * CA's key survives the loss of any voter. A voter that has lost the sealing key asks another voter. A node
 * that no longer votes deletes its copy.
 */
import path from 'node:path';
import * as z from 'zod';
import type { BackgroundFiles } from '../../base/files/background-files.ts';
import { readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import { randomBytes } from '../../base/host/random.ts';
import { monotonicNow } from '../../base/host/time.ts';
import type { Log } from '../../base/logging/log.ts';
import { realClock } from '../../datastore/clock.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { RpcLinks } from '../../peers/rpc-links.ts';
import type { Configuration, NodeId } from '../../raft/types.ts';
import { roleIn } from '../members/reports.ts';

const keyBytes = 32;
export const sealingKeySchema = z.object({ key: z.string().regex(/^[0-9a-f]{64}$/) });
const answerMilliseconds = 3_000;
const everyMilliseconds = 1_000;
/**
 * A node that is no longer a voter deletes the key only after this many rounds. The node may soon vote again,
 * and a new voter may still ask it for the key.
 */
const roundsUntilForgotten = 20;
/**
 * A node that was just given the key keeps it for this many rounds, even if it does not vote yet. A slow
 * machine may need half a minute to learn that it has become a voter. If it is then the only voter and has
 * already deleted the key, the key is lost.
 */
const roundsUntilVote = 600;
/** For this long after `give`, the other node certainly has the key. */
const givenMilliseconds = 5_000;

export function createSealingKey(): Buffer {
  return randomBytes(keyBytes);
}

function fileOf(dataDirectory: string): string {
  return path.join(dataDirectory, 'pki', 'sealing.key');
}

/** Writes the key durably. Throws if writing fails. */
export function saveSealingKey(dataDirectory: string, key: Buffer): void {
  writeFileDurably(fileOf(dataDirectory), textOf(key));
}

function textOf(key: Buffer): string {
  return `${key.toString('hex')}\n`;
}

/** Returns null if there is no key or the file is damaged. */
export function loadSealingKey(dataDirectory: string): Buffer | null {
  return readSealingKey(fileOf(dataDirectory));
}

/** Reads a key from any file; null if there is no key or the file is damaged. */
export function readSealingKey(file: string): Buffer | null {
  const key = Buffer.from((readTextIfPresent(file) ?? '').trim(), 'hex');
  return key.length === keyBytes ? key : null;
}

export interface SealingKeeperOptions {
  readonly dataDirectory: string;
  readonly files: BackgroundFiles;
  readonly self: NodeId;
  readonly configuration: () => Configuration;
  readonly request: RpcLinks['request'];
  readonly log: Log;
  /** The length of a round. Default: one second. */
  readonly roundMilliseconds?: number;
}

export class SealingKeeper {
  readonly #options: SealingKeeperOptions;
  readonly #stopRounds: () => void;
  #key: Buffer | null;
  #roundsWithoutVote = 0;
  #asking = false;
  /** The nodes to which this node gave the key, with the times. */
  readonly #given = new Map<NodeId, number>();
  #giving = false;

  constructor(options: SealingKeeperOptions) {
    this.#options = options;
    this.#key = loadSealingKey(options.dataDirectory);
    const { roundMilliseconds = everyMilliseconds } = options;
    this.#stopRounds = realClock.every(roundMilliseconds, () => void this.#look());
  }

  /** The sealing key; null if this node does not have it, for example because it does not vote. */
  get key(): Buffer | null {
    return this.#key;
  }

  /**
   * Answers a member that asks for the key. Returns null if this node has no key, or if the member does not
   * vote as far as this node knows.
   */
  answer(from: NodeId): { readonly key: string } | null {
    const isVoter = roleIn(this.#options.configuration(), from) === 'voter';
    return isVoter && this.#key !== null ? { key: this.#key.toString('hex') } : null;
  }

  /**
   * Whether these nodes may become voters. True if each was given the key a moment ago, or if this node has
   * no key to give.
   */
  hasGiven(ids: readonly NodeId[]): boolean {
    const since = monotonicNow() - givenMilliseconds;
    return this.#key === null || ids.every((id) => (this.#given.get(id) ?? Number.NEGATIVE_INFINITY) > since);
  }

  /**
   * Gives the key to nodes that are about to vote. Returns true if all of them have it on their disks.
   * Returns false at once if this node has no key, or while another call is running.
   */
  async give(ids: readonly NodeId[]): Promise<boolean> {
    const { request, log } = this.#options;
    if (this.#key === null || this.#giving) return false;
    const params = { key: this.#key.toString('hex') };
    this.#giving = true;
    await Promise.all(
      ids.map(async (id) => {
        try {
          await request(id, 'cluster.takeSealingKey', params, answerMilliseconds);
          this.#given.set(id, monotonicNow());
        } catch (error) {
          log.debug({ id, reason: String(error) }, 'the sealing key cannot be given yet');
        }
      }),
    );
    this.#giving = false;
    return this.hasGiven(ids);
  }

  /**
   * Takes the key from another member. Resolves when the key is saved. Rejects with `RpcError` if that member
   * does not vote as far as this node knows, and with another error if writing fails.
   */
  async take(from: NodeId, { key }: { readonly key: string }): Promise<Record<string, never>> {
    if (roleIn(this.#options.configuration(), from) !== 'voter')
      throw new RpcError('notVoter', 'Only a voter may give the sealing key.');
    this.#roundsWithoutVote = roundsUntilForgotten - roundsUntilVote;
    await this.#keep(key);
    return {};
  }

  /** Call it whenever the leader confirms that this node is a spare, whose own configuration is empty. */
  confirmSpare(): void {
    if (this.#key !== null && this.#roundsWithoutVote >= roundsUntilForgotten) this.#forget();
  }

  close(): void {
    this.#stopRounds();
  }

  async #look(): Promise<void> {
    const { configuration, self } = this.#options;
    const isVoter = roleIn(configuration(), self) === 'voter';
    this.#roundsWithoutVote = isVoter ? 0 : this.#roundsWithoutVote + 1;
    if (isVoter && this.#key === null && !this.#asking) {
      this.#asking = true;
      await this.#ask();
      this.#asking = false;
    }
    // A configuration without voters means that this node has no data yet.
    if (
      this.#key !== null &&
      this.#roundsWithoutVote >= roundsUntilForgotten &&
      configuration().voters.length > 0
    )
      this.#forget();
  }

  async #ask(): Promise<void> {
    const { configuration, self, request, log } = this.#options;
    const { voters, outgoing, learners } = configuration();
    // Ask learners too, because a learner may have been a voter until a moment ago.
    for (const id of new Set([...voters, ...outgoing, ...learners])) {
      if (id === self) continue;
      const answer = await request(id, 'cluster.sealingKey', {}, answerMilliseconds).catch(() => null);
      const parsed = sealingKeySchema.safeParse(answer);
      if (!parsed.success) continue;
      try {
        await this.#keep(parsed.data.key);
      } catch (error) {
        log.debug({ reason: String(error) }, 'the sealing key cannot be kept yet');
      }
      return;
    }
  }

  async #keep(hex: string): Promise<void> {
    const key = Buffer.from(hex, 'hex');
    const { files, dataDirectory } = this.#options;
    await files.write(fileOf(dataDirectory), textOf(key));
    this.#key = key;
  }

  #forget(): void {
    const { files, dataDirectory, log } = this.#options;
    const key = this.#key;
    this.#key = null;
    this.#given.clear();
    files.remove(fileOf(dataDirectory)).then(
      () => log.debug('this node no longer votes, and has deleted the sealing key'),
      (error: unknown) => {
        log.debug({ reason: String(error) }, 'the sealing key cannot be deleted yet');
        // The next round tries again.
        this.#key ??= key;
      },
    );
  }
}
