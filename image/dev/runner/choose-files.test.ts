import t from 'tap';
import { chooseFiles } from './choose-files.ts';

const scenario = 'qemu-tests/scenarios/d.test.ts';
const sources = [
  ...['a.ts', 'a.test.ts', 'b.long.test.ts', scenario].map((path) => ({ path, text: '' })),
  { path: 'c.test.ts', text: "import { fc } from './fast-check.ts';" },
];

function choose(...words: string[]): string | string[] {
  const choice = chooseFiles(sources, words, () => null);
  return choice.kind === 'usage' ? choice.message : choice.files.map(({ path }) => path);
}

t.test('chooseFiles follows the options and the filters', async (t) => {
  t.strictSame(choose(), ['a.test.ts', scenario, 'c.test.ts']);
  t.strictSame(choose('--unit'), ['a.test.ts', 'c.test.ts']);
  t.strictSame(choose('--vm'), [scenario]);
  t.strictSame(choose('--long'), ['b.long.test.ts', 'c.test.ts']);
  t.strictSame(choose('--long', 'b.'), ['b.long.test.ts']);
});

t.test('chooseFiles refuses an unknown option, and each filter that matches nothing', async (t) => {
  t.match(choose('--quick'), /no option --quick/);
  t.match(choose('--long', 'b.', 'a.test'), /No file of npm run test:long has "a.test"/);
});

t.test('--changed follows imports and the names of data files, but no types', async (t) => {
  const files = Object.entries({
    'x/a.ts': "read('table.txt')",
    'x/b.ts': "import { a } from './a.ts';",
    'y/b.test.ts': "await import('../x/b.ts');",
    'y/c.test.ts': "import type { A } from '../x/a.ts';",
  }).map(([path, text]) => ({ path, text }));
  const after = (file: string) => {
    const choice = chooseFiles(files, ['--changed=main'], (commit) => (commit === 'main' ? [file] : null));
    return choice.kind === 'files' && choice.files.map(({ path }) => path).join();
  };
  for (const file of ['x/a.ts', 'z/table.txt', 'x/units/other.service'])
    t.equal(after(file), 'y/b.test.ts', file);
  t.equal(after('package.json'), 'y/b.test.ts,y/c.test.ts');
  t.equal(after('x/README.md'), '');
  t.match(choose('--changed=nothing'), /does not know this commit/);
});
