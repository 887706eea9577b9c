/** Performs only one run. For more runs, use `npm run faults`. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import t from 'tap';
import { sandboxWords } from './sandbox.ts';

t.setTimeout(600_000);

const main = path.join(import.meta.dirname, 'main.ts');
const cannot = sandboxWords() === null && 'this user has no permission to create namespaces';

function run(...words: string[]): { status: number | null; output: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [main, ...words], { encoding: 'utf8' });
  return { status, output: stdout + stderr };
}

t.test(
  'agents under faults lose no acknowledged write and stay linearizable',
  { skip: cannot },
  async (t) => {
    const { status, output } = run('--runs', '1');
    t.comment(output);
    t.equal(status, 0);
    t.match(output, /1 runs? with \d+ faults/);
  },
);

t.test('main prints its options with --help', async (t) => {
  t.match(run('--help'), { status: 0, output: /--runs N/ });
});

t.test('main ends with exit code 2 if its arguments are invalid', async (t) => {
  t.match(run('--runs', 'many'), { status: 2, output: /--runs many: it must be a whole number/ });
  t.match(run('--what'), { status: 2, output: /--what/ });
});

t.test('runInside ends the program in the namespaces after SIGTERM', { skip: cannot }, async (t) => {
  const inner = `console.log('started'); setTimeout(() => console.log('survived'), 60_000)`;
  const outer = `const { runInside, sandboxWords } = await import(process.argv[1]);
    process.exitCode = await runInside(sandboxWords(), ['-e', process.argv[2]]);`;
  const child = spawn(process.execPath, ['-e', outer, import.meta.resolve('./sandbox.ts'), inner]);
  let output = '';
  child.stdout.on('data', (text) => (output += text));
  await once(child.stdout, 'data');
  child.kill('SIGTERM');
  const [code] = await once(child, 'close');
  t.strictSame({ code, output }, { code: 1, output: 'started\n' });
});
