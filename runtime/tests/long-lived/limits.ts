/** The noise that each measured value may have, and the values that grow by design. */
import type { Limit } from './trend.ts';

const mebibyte = 2 ** 20;

/** The first matching row applies. */
const limits: readonly (readonly [RegExp, Limit | null])[] = [
  // The claims hold the customers' records, and 15 days of metrics. `count volumes` finds a forgotten one.
  [/ \/var\/lib\/trivet\/pods\/claims$/, null],
  // The backups contain those claims. The number of their files shows whether old backups are removed.
  [/ bytes \/var\/mnt$/, null],
  // The registry keeps an empty file for a day for each pushed blob.
  [/ files \/var\/lib\/trivet\/site-images\/uploads$/, null],
  // The directory keeps one link for each address of the node's range that a pod has ever had.
  [/ files \/run\/trivet\/addresses$/, null],
  // Events are deleted after an hour, or after 81 minutes if the leader changes. A round writes about 150.
  [/^api count event\b/, { allowance: 150, fromMinute: 85 }],
  [/ bytes \/var\/lib\/trivet\/state\.db$/, { allowance: mebibyte, fromMinute: 85 }],
  // SQLite reuses its write-ahead log only between two transactions, which the datastore forces at this size.
  [/ bytes \/var\/lib\/trivet\/state\.db-wal$/, { allowance: mebibyte, ceiling: 64 * mebibyte }],
  // VictoriaMetrics keeps six more files open after each write of its history, until it merges the parts.
  [/ descriptors monitoring$/, { allowance: 48 }],
  // Raft's log grows and shrinks by whole segments.
  [/ bytes \/var\/lib\/trivet\/log$/, { allowance: 8 * mebibyte }],
  // The faults restart these programs, and their memory depends on the time since then.
  [/^node-[23] memory agent$| memory monitoring$/, { allowance: 25 * mebibyte }],
  // The faults restart this containerd, and it has 11 to 20 threads from the first round on. A leak would
  // also show on the second node, whose containerd is spared.
  [/^node-3 threads containerd$/, { allowance: 2, ceiling: 20 }],
  // This is measured only once a round, and V8 returns the freed pages late.
  [/ memory collected-agent$/, { allowance: 20 * mebibyte, minSamples: 3 }],
  [/ memory helper$/, { allowance: mebibyte / 8 }],
  [/ memory /, { allowance: 5 * mebibyte }],
  // These are counted only once a round.
  [/ instances /, { allowance: 20, share: 0.05, minSamples: 3 }],
  [/ bytes /, { allowance: mebibyte }],
  [/ files /, { allowance: 5 }],
  [/ (descriptors|threads|count) /, { allowance: 2 }],
];

/** Returns null for a value that need not level off. */
export function limitOf(name: string): Limit | null {
  const row = limits.find(([pattern]) => pattern.test(name));
  if (row === undefined) throw new Error(`${name} has no limit`);
  return row[1];
}
