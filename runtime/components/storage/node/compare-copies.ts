/**
 * Compares the copies of volumes, one stretch of one volume at a time. The node of a volume's first copy does
 * it. DRBD's own verification is not used, because it overwrites the differences at the next connection.
 */
import { messageOf } from '../../../base/message-of.ts';
import { recordOf, type VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { peerOf } from '../arbiter.ts';
import { blockBytes, canCompare, comparisonOf, isComparisonDue, withComparison } from '../comparison.ts';
import { damageOf, withDamage } from '../damage.ts';
import type { StorageNode } from './copy-actor.ts';
import { type Differences, findDifferences } from './find-differences.ts';
import type { Replica } from './replica.ts';

export type ReadOther = (node: string, volume: string, first: number, count: number) => Promise<string>;

/** A comparison that is due leaves the disk to the pods that start after a boot or an update. */
const firstMilliseconds = 1_200_000;
/** The other node may be busy. */
const retryMilliseconds = 30_000;

export class Comparer {
  readonly #node: StorageNode;
  readonly #readOther: ReadOther;
  readonly #beganAt: number;
  readonly #failures = new WeakMap<Replica, { readonly at: number; readonly message: string }>();

  constructor(node: StorageNode, readOther: ReadOther) {
    this.#node = node;
    this.#readOther = readOther;
    this.#beganAt = node.clock.now();
  }

  async round(replicas: readonly Replica[]): Promise<void> {
    const { clock, log, signal } = this.#node;
    for (const replica of replicas) {
      const failure = this.#failures.get(replica);
      if (failure !== undefined && clock.now() - failure.at < retryMilliseconds) continue;
      await this.#compare(replica).catch((error: unknown) => {
        const message = messageOf(error);
        if (failure?.message !== message && !signal.aborted)
          log.info({ volume: replica.name, error: message }, 'the comparison of two copies waits');
        this.#failures.set(replica, { at: clock.now(), message });
      });
    }
  }

  async #compare(replica: Replica): Promise<void> {
    const { name: node, records, clock, signal } = this.#node;
    const volume = records.known(replica.name);
    const record = recordOf(volume);
    if (record === null || record.copies[0]?.node !== node || !canCompare(record)) return;
    const createdAt = Date.parse(volume?.metadata.creationTimestamp ?? '');
    const { progress } = comparisonOf(record);
    const isDue =
      clock.now() - this.#beganAt >= firstMilliseconds && isComparisonDue(record, createdAt, clock.wallNow());
    if (progress === null && !isDue) return;
    const other = peerOf(record, node)?.node ?? '';
    const read = (first: number, count: number) =>
      Promise.all([replica.checksums(first, count), this.#readOther(other, replica.name, first, count)]);
    const found = await findDifferences({ read, clock, signal }, progress?.next ?? 0, blocksOf(record));
    await records.change(replica.name, (now) => withStretch(now, record, found, clock.wallNow()));
  }
}

function blocksOf({ fileSystemBytes }: VolumeRecord): number {
  return Math.floor(fileSystemBytes / blockBytes);
}

/**
 * Adds the result of a stretch. Returns null if it no longer applies.
 * @param before the record at the beginning of the stretch
 */
export function withStretch(
  record: VolumeRecord,
  before: VolumeRecord,
  { next, differing, unreadable }: Differences,
  now: number,
): VolumeRecord | null {
  const [known, earlier] = [comparisonOf(record), comparisonOf(before)];
  const isSame = known.pair === earlier.pair && (known.progress?.next ?? 0) === (earlier.progress?.next ?? 0);
  if (!isSame || !canCompare(record) || damageOf(record) !== null) return null;
  const failing = before.copies.filter((_, side) => (unreadable[side] ?? 0) > 0);
  const sum = (known.progress?.differing ?? 0) + differing;
  if (next < blocksOf(record) && failing.length !== 1)
    return withComparison(record, { progress: { next, differing: sum } });
  const ended = withComparison(record, { endedAt: now, differing: sum, isChecked: false, progress: null });
  return failing.length === 1 ? withDamage(ended, { copy: failing[0]!.id, state: 'overwrite' }) : ended;
}
