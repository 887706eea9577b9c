/** `npm run bench -- NAME [OPTIONS]`: prepares and runs a benchmark. Without a name, it lists them. */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { type Benchmark, benchmarks } from './benchmarks.ts';

function run({ job, executable, file }: Benchmark, options: readonly string[]): void {
  process.chdir(path.resolve(import.meta.dirname, '../..'));
  prepare('sh', ['image/dev/prepare.sh', job]);
  if (executable) prepare(process.execPath, ['image/dev/agent-program.ts', ...executable]);
  // The benchmark replaces this process, so that it gets all signals, and can remove its machines.
  process.execve!(process.execPath, [process.execPath, file, ...options], process.env);
}

function prepare(program: string, words: readonly string[]): void {
  const { status } = spawnSync(program, words, { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

const rows = Object.entries(benchmarks).map(([name, { measures }]) => `  ${name.padEnd(14)}${measures}`);
const usage = `Usage: npm run bench -- NAME [OPTIONS]\n\n${rows.join('\n')}`;
const [name = '--help', ...options] = process.argv.slice(2);
if (Object.hasOwn(benchmarks, name)) run(benchmarks[name]!, options);
else if (name === '--help' || name === '-h') console.log(usage);
else {
  console.error(`There is no benchmark "${name}".\n\n${usage}`);
  process.exitCode = 2;
}
