/** Runs a command of the device's executable on a workstation. */

import { spawn } from 'node:child_process';
import { openCache } from '../base/cache/cache.ts';
import { checkout, version } from '../base/checkout.ts';
import { Progress } from '../base/progress.ts';
import { hostArchitecture } from '../builder/tools/tools.ts';

/**
 * Resolves with the exit code. Signals from the terminal reach the runtime directly, because it is in the
 * same process group.
 */
export async function runExecutable(words: readonly string[]): Promise<number> {
  return await run(await provideExecutable(), words);
}

/** Builds the executable for this machine, unless the builder's cache has it. Returns its path. */
async function provideExecutable(): Promise<string> {
  const { buildExecutable } = await import('../builder/binary/binary.ts');
  const progress = new Progress((line) => process.stderr.write(`${line}\n`));
  const options = { checkout, version, architecture: hostArchitecture, cache: openCache(), progress };
  return (await buildExecutable(options)).file;
}

function run(program: string, words: readonly string[]): Promise<number> {
  const child = spawn(program, words, { stdio: 'inherit' });
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal);
  process.on('SIGTERM', forward);
  // The terminal sends SIGINT to both processes. Ignore it here, and wait until the runtime has shut down.
  process.on('SIGINT', () => {});
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => resolve(code ?? 1));
  });
}
