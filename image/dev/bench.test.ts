import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { Command } from '../../runtime/testing/command.ts';
import { checkout } from '../base/checkout.ts';
import { benchmarks } from './benchmarks.ts';

const { run } = new Command('bench', [process.execPath, path.join(import.meta.dirname, 'bench.ts')]);
const read = (file: string) => readFileSync(path.join(checkout, file), 'utf8');

t.test('bench lists the benchmarks, and refuses an unknown name', async (t) => {
  t.match(await run([]), { code: 0, out: /^ {2}datastore +\w/m });
  t.match(await run('constructor'), { code: 2, err: /no benchmark "constructor".*datastore/s });
});

t.test('every benchmark has its file, and a row in the manual', async (t) => {
  for (const [name, { file }] of Object.entries(benchmarks)) {
    t.ok(existsSync(path.join(checkout, file)), file);
    t.ok(read('docs/testing.md').includes(`| \`npm run bench -- ${name}\` |`), name);
  }
});
