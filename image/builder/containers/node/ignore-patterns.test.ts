import t from 'tap';
import { filterOf, patternFor } from './ignore-patterns.ts';

t.test('filterOf follows the rules of .dockerignore', async (t) => {
  for (const [patterns, left, kept] of [
    [['*.md', '!README.md'], ['a.md'], ['README.md', 'lib/a.md', 'a_md']],
    [['**/*.log'], ['a.log', 'b/c/a.log'], ['a.logs']],
    [
      ['/test/', ' ./tmp ', '# a', ''],
      ['test', 'test/a', 'tmp'],
      ['tests', 'a/test', '# a'],
    ],
    [
      ['*/temp?', '[a-c]x'],
      ['a/temp1', 'bx'],
      ['temp1', 'a/b/temp1', 'dx'],
    ],
    [['*', '!src', 'src/**/*.map'], ['a', 'src/b/a.map'], ['src/a']],
    [[patternFor('!a[1]*')], ['!a[1]*'], ['!a1', 'b']],
  ] as const)
    t.strictSame([...left, ...kept].filter(filterOf(patterns).keeps), kept, patterns.join(' '));
});

t.test('filterOf visits an ignored directory only for an exception', async (t) => {
  t.strictSame(['docs', 'docs/api', 'data'].filter(filterOf(['docs', 'data', '!docs/api/*.json']).visits), [
    'docs',
    'docs/api',
  ]);
});
