import t from 'tap';
import { Additions } from './additions.ts';

t.test('Additions leaves out no more than necessary, in order, and remembers it', async (t) => {
  const [attempts, reports]: [string[], string[]] = [[], []];
  const all = [{ name: 'empty', maxBytes: 0 }, ...[...'abcd'].map((name) => ({ name, maxBytes: 20 }))];
  const additions = new Additions(all, (names) => reports.push(names.join('')));
  const make = async (kept: readonly string[]): Promise<number> => {
    attempts.push(kept.join(''));
    return 100 + 10 * kept.length;
  };
  const fit = (room: number) => additions.fit(make, (bytes, saved) => bytes - saved <= room);
  t.equal(await fit(140), 140);
  t.equal(await fit(110), 110);
  t.equal(await fit(50), 100, 'the caller decides about a result that is still too large');
  t.strictSame(attempts, ['abcd', 'abcd', 'cd', 'd', 'd', '']);
  t.strictSame(reports, ['abc', 'd']);
});
