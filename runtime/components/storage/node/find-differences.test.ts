import t from 'tap';
import type { Clock } from '../../../base/clock.ts';
import { comparisonOf, withComparison } from '../comparison.ts';
import { gibibyte, sampleRecord } from '../testing/samples.ts';
import { withStretch } from './compare-copies.ts';
import { findDifferences } from './find-differences.ts';

type Disk = (block: number, now: number) => string;

/** Each read takes `readMilliseconds`, and each pause ends at once. */
async function compare(own: Disk, other: Disk, blocks: number, readMilliseconds = 10) {
  let [now, reading] = [0, 0];
  const after: Clock['after'] = (milliseconds, run) => {
    now += milliseconds;
    setImmediate(run);
    return () => {};
  };
  const read = async (first: number, count: number) => {
    now += readMilliseconds;
    reading += readMilliseconds;
    const sums = (disk: Disk) =>
      Array.from({ length: count }, (_, index) => disk(first + index, now).padEnd(8)).join('');
    return [sums(own), sums(other)] as const;
  };
  const clock = { now: () => now, wallNow: () => now, after } as Clock;
  const found = await findDifferences({ read, clock, signal: new AbortController().signal }, 0, blocks);
  return { ...found, busyShare: reading / now };
}

t.test('a block differs only if it stays so', async (t) => {
  const own: Disk = (block, now) => ({ 5: 'new', 6: String(now), 2000: 'rotten' })[block] ?? '0';
  const other: Disk = (block, now) => (block === 5 && now > 29_000 ? 'new' : '0');
  t.has(await compare(own, other, 2001), { next: 2001, differing: 1, unreadable: [0, 0] });
});

t.test('a slow card works a quarter of the time, in stretches', async (t) => {
  const { next, busyShare } = await compare(
    () => '0',
    () => '0',
    1e6,
    2_000,
  );
  t.strictSame([next, busyShare], [75 * 1024, 0.25]);
});

t.test('stretches add up, and a copy that cannot be read is overwritten', async (t) => {
  const [blocks, begun] = [
    gibibyte / 4096,
    withComparison(sampleRecord(), { progress: { next: 9, differing: 1 } }),
  ];
  const ended = withStretch(begun, begun, { next: blocks, differing: 2, unreadable: [0, 0] }, 77)!;
  t.has(comparisonOf(ended), { differing: 3, endedAt: 77, progress: null });
  t.equal(ended.damage, undefined);
  const found = await compare(
    () => '0',
    (block) => (block === 3 ? '--------' : '0'),
    10,
  );
  t.strictSame(withStretch(begun, begun, found, 77)?.damage, { copy: 2, state: 'overwrite' });
  t.equal(withStretch(begun, begun, { ...found, unreadable: [1, 1] }, 77)?.damage, undefined);
  t.equal(withStretch(ended, begun, found, 77), null, 'a result of another run does not count');
});
