/**
 * Makes a device's commands available in a checkout: starts the runtime from its sources, in a separate
 * process.
 */

import { spawn } from 'node:child_process';
import path from 'node:path';
import { deviceCommands } from '../../runtime/cli/commands/device-commands.ts';
import { openCache } from '../cache/cache.ts';
import { checkout, version } from '../checkout.ts';
import { Progress } from '../progress.ts';
import { hostArchitecture } from '../tools/tools.ts';

/**
 * Whether the runtime handles this command line. The runtime also handles `--version`, which prints its
 * versions of Node and SQLite.
 */
export function isForDevice(words: readonly string[]): boolean {
  const [first = ''] = words;
  return deviceCommands.some(({ name }) => name === first) || first === '--version' || first === '-v';
}

/**
 * Resolves with the exit code. Signals from the terminal reach the runtime directly, because it is in the
 * same process group.
 */
export async function runDeviceCommand(words: readonly string[]): Promise<number> {
  // The command `licenses` needs the executable, because the licences are collected during its build.
  const needsExecutable = words[0] === 'licenses' && !words.includes('--help') && !words.includes('-h');
  if (needsExecutable) return await run(await provideExecutable(), words);
  // Pass on this process's Node options, because they let Node load the TypeScript files of an installed npm
  // package.
  return await run(process.execPath, [...process.execArgv, path.join(checkout, 'runtime/main.ts'), ...words]);
}

/** Builds the executable for this machine, unless the builder's cache has it. Returns its path. */
async function provideExecutable(): Promise<string> {
  const { buildExecutable } = await import('../binary/binary.ts');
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
