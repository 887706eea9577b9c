import t from 'tap';
import { seededRandom } from '../../runtime/raft/testing/seeded-random.ts';
import { batchesOf, selectionsOf } from './every-cut.ts';
import type { LogEntry } from './write-log.ts';

t.test('batchesOf groups the sectors between flushes', async (t) => {
  const write = (sector: number, sectors: number, dataOffset: number): LogEntry => ({
    kind: 'write',
    sector,
    sectors,
    dataOffset,
    end: 0,
    fua: false,
  });
  const flush: LogEntry = { kind: 'flush', end: 0 };
  const batches = batchesOf([write(7, 2, 1024), write(3, 1, 4096), flush, flush, write(7, 1, 8192)]);
  const texts = batches.map((batch) => batch.map(({ sector, dataOffset }) => `${sector}@${dataOffset}`));
  t.same(texts, [['7@1024', '8@1536', '3@4096'], ['7@8192']]);
});

t.test(
  'selectionsOf lists all subsets of a small batch, and only the simple subsets of a large batch',
  async (t) => {
    const list = (letters: string): string[] =>
      selectionsOf([...letters], seededRandom(1)).map((selection) => selection.join(''));
    t.same(list('abc').sort(), ['', 'a', 'ab', 'abc', 'ac', 'b', 'bc', 'c']);
    for (const selection of ['abcd', 'abcdefghi', 'e', 'abcdfghi'])
      t.ok(list('abcdefghi').includes(selection));
  },
);
