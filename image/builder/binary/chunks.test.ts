import { createRequire } from 'node:module';
import path from 'node:path';
import t, { type Test } from 'tap';
import { writeChunks } from './chunks.ts';

async function load(t: Test, files: Record<string, string>) {
  const directory = t.testdir(files);
  const entryPoints = { out: 'main.mjs' };
  await writeChunks({
    absWorkingDir: directory,
    outdir: directory,
    entryPoints,
    external: ['./library.cjs'],
  });
  return createRequire(import.meta.url)(path.join(directory, 'out.cjs'));
}

t.test('chunks share one instance of a module, and load on demand', async (t) => {
  const main = await load(t, {
    'shared.mjs': 'export const seen = [];',
    'late.mjs': `import { seen } from './shared.mjs'; seen.push('late'); export default /^[µ😀]+$/u;`,
    'library.cjs': `require('./out.cjs').seen.push('library'); exports.answer = 42;`,
    'main.mjs': `import path, { join as both } from 'node:path'; import * as library from './library.cjs';
      export { seen } from './shared.mjs';
      export const late = () => import('./late.mjs'), ask = () => library.answer, isSame = both === path.join;`,
  });
  t.strictSame([main.seen, main.isSame], [[], true]);
  t.ok((await main.late()).default.test('µ😀'));
  t.strictSame([main.ask(), main.ask(), main.seen], [42, 42, ['late', 'library']]);
});

const refused = {
  'a variable that changes': [
    'late.mjs',
    'export let n = 0; export const add = () => n++;',
    /late.mjs.*function/,
  ],
  'CommonJS behind import()': ['late.cjs', 'exports.n = 1;', /Add the package/],
  'a text like an import': ['late.mjs', `export const n = ';import"a";';`, /Adapt/],
} as const;
for (const [title, [name, text, message]] of Object.entries(refused))
  t.test(`writeChunks refuses ${title}`, async (t) => {
    await t.rejects(load(t, { 'main.mjs': `import('./${name}');`, [name]: text }), message);
  });
