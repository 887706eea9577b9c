import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { CopyFiles } from './copy-files.ts';

const records = new Map<string, unknown>([
  ['secrets/shop/login', { data: { word: 'sesame' }, size: 2n ** 60n }],
  ['configmaps/shop/optional', null],
]);
const never = () => false;

async function saved(t: Test) {
  const directory = path.join(t.testdir(), 'copy');
  await new CopyFiles(directory, 'key').save(records, never);
  const list = () => readdirSync(directory).map((name) => path.join(directory, name));
  return { directory, list, open: (secret = 'key') => new CopyFiles(directory, secret) };
}

t.test('only the same key reads the records', async (t) => {
  const { directory, list, open } = await saved(t);
  t.strictSame(open().load(), records);
  t.equal(open('another key').load().size, 0);
  t.notMatch(
    list()
      .map((file) => path.basename(file) + readFileSync(file, 'latin1'))
      .join(),
    /sesame|login/,
  );
  t.equal(statSync(directory).mode & 0o777, 0o700);
  await open().erase();
  t.notOk(existsSync(directory));
});

t.test('save writes only changed records, and removes dropped ones', async (t) => {
  const { list, open } = await saved(t);
  const contents = () => list().map((file) => readFileSync(file, 'hex'));
  const before = contents();
  const files = open();
  files.load();
  await files.save(structuredClone(records), never);
  await files.save(new Map(records).set('secrets/shop/login', 1), () => true);
  t.strictSame(contents(), before);
  const next = new Map([['secrets/shop/login', 1]]);
  await files.save(next, never);
  t.strictSame(open().load(), next);
  t.equal(list().length, 2);
});

t.test('each empty or damaged file is replaced', async (t) => {
  const { list, open } = await saved(t);
  for (const damage of ['', 'x'.repeat(64)]) {
    for (const index of [0, 1, 2]) {
      const file = list()[index]!;
      writeFileSync(file, damage);
      const files = open();
      t.equal(files.load().size, file.endsWith('salt') ? 0 : 1);
      await files.save(records, never);
      t.strictSame(open().load(), records);
      t.equal(list().length, 3);
    }
  }
});
