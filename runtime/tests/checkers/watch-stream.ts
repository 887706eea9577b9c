/**
 * Checks whether a watch reported every committed change from revision `from` to `through` exactly once, and
 * in order of revision. This is etcd's guarantee for watches.
 */

export interface SeenChange {
  readonly revision: number;
  readonly key: string;
  readonly type: 'put' | 'delete';
  readonly value: string;
}

/** The changes that a watcher received over all its connections. */
export interface WatchRecord {
  readonly name: string;
  /** The first requested revision. */
  readonly from: number;
  readonly changes: readonly SeenChange[];
  /** The revision up to which the store reported that all changes were delivered. */
  readonly through: number;
  /** Ranges of revisions that the store reported as compacted. Changes in them may be missing. */
  readonly compacted: readonly { readonly from: number; readonly through: number }[];
}

/**
 * Describes the first wrong change of a watch in a sentence, or returns null if there is none. `history` has
 * all committed changes in order.
 */
export function findWatchFault(record: WatchRecord, history: readonly SeenChange[]): string | null {
  const { name, from, through, changes, compacted } = record;
  const isCompacted = (revision: number): boolean =>
    compacted.some((gap) => revision >= gap.from && revision <= gap.through);
  const expected = history.filter(
    ({ revision }) => revision >= from && revision <= through && !isCompacted(revision),
  );
  // Changes in a compacted range may also have been reported before the compaction, so ignore them.
  const told = changes.filter(({ revision }) => !isCompacted(revision));
  for (let place = 0; place < Math.max(expected.length, told.length); place++) {
    const wanted = expected[place];
    const got = told[place];
    if (wanted !== undefined && got !== undefined && isSame(wanted, got)) continue;
    return `${name} from revision ${from}: change ${place + 1} should be ${describe(wanted)}, but is ${describe(got)}`;
  }
  return null;
}

function isSame(one: SeenChange, other: SeenChange): boolean {
  return describe(one) === describe(other);
}

function describe(change: SeenChange | undefined): string {
  if (change === undefined) return 'none';
  const { revision, key, type, value } = change;
  return `${type} ${key}=${value} at ${revision}`;
}
