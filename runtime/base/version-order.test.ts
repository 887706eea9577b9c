import t from 'tap';
import { compareVersions } from './version-order.ts';

/**
 * Each list is in ascending order. The lists contain the examples of the version format specification
 * (UAPI.10), and versions that are typical of recipes.
 */
const ascending = [
  ['~1', '', '1'],
  ['0.1.0', '0.1.1', '0.2', '0.10', '1.0~rc1', '1.0', '1.0-1', '1.0^1', '1.0.1', '9.0.0', '10'],
  [
    '122.1',
    '123~rc1-1',
    '123',
    '123-a',
    '123-a.1',
    '123-1',
    '123-1.1',
    '123^post1',
    '123.a-1',
    '123.1-1',
    '123a-1',
    '124-1',
  ],
  ['A', 'a', 'aa', 'b', '1'],
] as const;

t.test('compareVersions orders versions as systemd-boot does', async (t) => {
  for (const list of ascending) {
    for (let i = 0; i < list.length; i += 1) {
      for (let j = 0; j < list.length; j += 1) {
        t.equal(
          Math.sign(compareVersions(list[i]!, list[j]!)),
          Math.sign(i - j),
          `the order of "${list[i]}" and "${list[j]}"`,
        );
      }
    }
  }
});

t.test('compareVersions ignores leading zeros and all characters without a meaning', async (t) => {
  t.equal(compareVersions('1.02', '1.2'), 0);
  t.equal(compareVersions('1_2', '12') === 0, false, 'an ignored character still separates numbers');
  t.equal(compareVersions('_1.2+', '1.2'), 0);
});
