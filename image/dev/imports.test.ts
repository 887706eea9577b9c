import t from 'tap';
import { checkImports } from './imports.ts';

t.test('checkImports accepts imports from lower layers', async (t) => {
  const sources = [
    { path: 'runtime/raft/raft.ts', text: "import { tick } from './tick.ts';\n" },
    { path: 'runtime/raft/tick.ts', text: "import t from 'tap';\n" },
    { path: 'runtime/datastore/replica.ts', text: "import { step } from '../raft/raft.ts';\n" },
    {
      path: 'image/builder/recipe/schema.ts',
      text: "import { c } from '../../../runtime/config/schema.ts';\n",
    },
    { path: 'runtime/config/schema.ts', text: '' },
  ];
  t.strictSame(checkImports(sources), []);
});

t.test('checkImports reports imports upwards, sideways and of test code', async (t) => {
  const check = (path: string, target: string, relative: string) =>
    checkImports([
      { path, text: `import {\n  a,\n} from '${relative}';\n` },
      { path: target, text: '' },
    ]).join();
  t.match(
    check('runtime/raft/a.test.ts', 'runtime/peers/b.ts', '../peers/b.ts'),
    /peers is not a lower layer/,
  );
  t.match(check('runtime/raft/a.ts', 'runtime/admin/b.ts', '../admin/b.ts'), /admin is not a lower layer/);
  t.match(check('image/builder/a.ts', 'image/fleet/b.ts', '../fleet/b.ts'), /fleet is not a lower layer/);
  t.equal(check('image/builder/a.test.ts', 'image/fleet/b.ts', '../fleet/b.ts'), '');
  t.match(check('image/base/a.ts', 'qemu-tests/b.ts', '../../qemu-tests/b.ts'), /only tests may import it/);
  t.match(check('image/base/a.ts', 'image/base/testing/b.ts', './testing/b.ts'), /only tests may import it/);
});

t.test('checkImports reports cycles, including those through export and import()', async (t) => {
  const sources = [
    { path: 'image/base/a.ts', text: "export { b } from './b.ts';\n" },
    { path: 'image/base/b.ts', text: "const c = await import('./c.ts');\n" },
    { path: 'image/base/c.ts', text: "import './x.js';\nimport { a } from './a.ts';\n" },
  ];
  t.strictSame(checkImports(sources), [
    'an import cycle: image/base/a.ts -> image/base/b.ts -> image/base/c.ts -> image/base/a.ts',
  ]);
});

t.test('checkImports reports a folder that is in no layer', async (t) => {
  const sources = [
    { path: 'image/base/a.ts', text: '' },
    { path: 'elsewhere/a.ts', text: "import { b } from '../image/base/a.ts';\n" },
  ];
  const problems = checkImports(sources);
  t.match(problems[0], 'is in no layer');
});

t.test('checkImports reports a cycle of components whose files form no cycle', async (t) => {
  const check = (last: string) =>
    checkImports(
      Object.entries({
        'a/start.ts': "import { b } from '../b/names.ts';\nimport { a } from './names.ts';\n",
        'b/deep/start.ts': "import type { C } from '../../c/names.ts';\n",
        [last]: "import { a } from '../a/names.ts';\n",
        'a/names.ts': '',
        'b/names.ts': '',
        'c/names.ts': '',
      }).map(([file, text]) => ({ path: `runtime/components/${file}`, text })),
    );
  t.match(check('c/start.ts'), [/a -> b -> c -> a .*c\/start.ts imports runtime\/components\/a\/names.ts/]);
  t.match(check('b/other.ts'), [/components: a -> b -> a /]);
  t.strictSame(check('d/start.ts'), []);
  t.strictSame(check('c/start.test.ts'), []);
});
