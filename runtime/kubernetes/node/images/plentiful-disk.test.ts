import t from 'tap';
import { spareBytesOf } from './plentiful-disk.ts';

t.test('the spare space is a share of a small disk, and does not grow with a large one', async (t) => {
  t.equal(spareBytesOf(10e9), 1.5e9);
  t.equal(spareBytesOf(4e12), 25 * 1024 ** 3);
});
