/** The state of the regular comparison of a volume's copies. `node/compare-copies.ts` does the work. Pure. */
import type { Comparison, VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';

export const blockBytes = 4096;
const dayMilliseconds = 86_400_000;
const intervalMilliseconds = 30 * dayMilliseconds;

/** Results about an earlier pair of copies do not count. */
export function comparisonOf({ comparison, copies }: VolumeRecord): Comparison {
  const pair = copies
    .map(({ id }) => id)
    .sort((one, other) => one - other)
    .join();
  if (comparison?.pair === pair) return comparison;
  return { pair, endedAt: null, differing: 0, isChecked: false, progress: null };
}

export function withComparison(record: VolumeRecord, change: Partial<Comparison>): VolumeRecord {
  return { ...record, comparison: { ...comparisonOf(record), ...change } };
}

export function canCompare({ copies, phase }: VolumeRecord): boolean {
  const usable = copies.filter(({ state, problem }) => state === 'current' && problem === '');
  return phase === 'formatted' && usable.length === 2;
}

/** All times are milliseconds since 1970. A time far in the future has come from a wrong clock. */
export function isComparisonDue(record: VolumeRecord, createdAt: number, now: number): boolean {
  const age = now - (comparisonOf(record).endedAt ?? createdAt);
  return age >= intervalMilliseconds || age < -dayMilliseconds;
}

/** Returns full sentences; '' if the last comparison has found the copies equal. */
export function explainDifferences(record: VolumeRecord, title: string): string {
  const { differing, isChecked } = comparisonOf(record);
  if (differing === 0) return '';
  const nodes = record.copies.map(({ node }) => node);
  const size = differing === 1 ? 'one block' : `${differing} blocks`;
  const node = record.writer ?? nodes[0];
  return [
    `The copies of the volume ${title} on ${nodes.join(' and ')} differ in ${size} of 4 KiB.`,
    'A disk has changed data, and nothing shows which one, so both copies are kept.',
    isChecked
      ? 'Both file systems are intact, so the difference is in files or in free space.'
      : 'When the volume is mounted again, a check of both file systems may show it.',
    `Let the application check its data, and keep the copy on which it passes, such as: trivet volumes accept ${title} --node ${node}`,
  ].join(' ');
}
