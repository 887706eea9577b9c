import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import { IndexSet } from './index-set.ts';

t.test('IndexSet computes like a set of single indexes', async (t) => {
  const indexes = fc.array(fc.nat(15), { maxLength: 20 });
  const setOf = (all: number[]) => IndexSet.read(String(IndexSet.read('').with(all)));
  await fc.assert(
    fc.property(indexes, indexes, (a, b) => {
      const [rest, wanted] = [setOf(a).without(setOf(b)), new Set(a.filter((index) => !b.includes(index)))];
      const missing = [...Array(16).keys()].filter((index) => !wanted.has(index));
      return rest.size === wanted.size && String([...rest.missingBelow(16)]) === String(missing);
    }),
  );
  t.equal(String(IndexSet.read('0-2000000000').without(IndexSet.read('1,4'))), '0,2,3,5-2000000000');
});
