import t from 'tap';
import { empty } from './empty.ts';

t.test('empty matches only lists and objects without content', async (t) => {
  for (const found of [[], {}]) t.match({ found }, { found: empty });
  for (const found of [[''], { a: 1 }, new Set([1]), new Map([[1, 1]]), '', 0, null, undefined])
    t.notMatch({ found }, { found: empty });
});
