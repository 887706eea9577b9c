import t from 'tap';
import { checkStringPaths } from './string-paths.ts';

const imports = "import { stringAt } from '../objects/read-path.ts';";
const check = (path: string, text = imports) => checkStringPaths([{ path, text }]);

t.test('checkStringPaths reports product code that imports the readers', async (t) => {
  const path = 'runtime/kubernetes/scheduler/a.ts';
  t.match(check(path), [/scheduler\/a\.ts reads by string paths: use the types in/]);
  t.equal(check(path, "await import('../objects/read-path.ts');").length, 1);
  t.equal(check('runtime/kubernetes/client/writes.ts').length, 1, 'beside a permitted file');
  t.strictSame(check(path, '// See read-path.ts.'), []);
});

t.test('checkStringPaths accepts the API server, listed places and tests', async (t) => {
  for (const path of [
    'runtime/kubernetes/apiserver/tables/a.ts',
    'runtime/kubernetes/client/lists.ts',
    'runtime/kubernetes/scheduler/a.test.ts',
    'runtime/kubernetes/scheduler/testing/a.ts',
    'qemu-tests/a.ts',
  ])
    t.strictSame(check(path), [], path);
});
