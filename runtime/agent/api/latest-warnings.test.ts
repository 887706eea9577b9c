import t from 'tap';
import { LatestWarnings } from './latest-warnings.ts';

t.test('a late or failed read leaves the warnings that were read last', async (t) => {
  const reads: PromiseWithResolvers<readonly string[]>[] = [];
  const warnings = new LatestWarnings(() => {
    reads.push(Promise.withResolvers());
    return reads.at(-1)!.promise;
  }, 10);
  const answer = (end: (read: (typeof reads)[number]) => void): Promise<readonly string[]> => {
    const result = warnings.get();
    end(reads.at(-1)!);
    return result;
  };

  t.same(await answer(({ resolve }) => resolve(['one'])), ['one']);
  t.same(await answer(({ reject }) => reject(new Error('no leader'))), ['one']);
  t.same([await warnings.get(), await warnings.get()], [['one'], ['one']], 'the read is late');
  t.equal(reads.length, 3, 'no second read begins beside the late one');

  reads.at(-1)!.resolve(['two']);
  await new Promise(setImmediate);
  t.same(await warnings.get(), ['two'], 'a late answer is shown the next time');
  t.same(await answer(({ resolve }) => resolve([])), [], 'a solved problem disappears');
});
