/**
 * The machine as `trivet install` uses it. Tests use a directory as the root, and replace the programs with
 * fakes.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { InstallError } from './install-error.ts';
import { installPaths } from './paths.ts';

export interface ProgramResult {
  /** The exit code. 127 if the program does not exist. */
  readonly status: number;
  readonly output: string;
  /** Whether a signal has ended it. */
  readonly hasCrashed?: boolean;
}

export interface Machine {
  /**
   * Returns the real path of a file of the machine. The result equals `absolute`, except in tests, where the
   * machine's root is a directory.
   */
  at(absolute: string): string;
  /** Runs a program and waits for its end. `output` has standard output and standard error. */
  run(program: string, words: readonly string[]): ProgramResult;
  /** Returns the IPv4 ranges that the machine reaches without its default route. */
  networks(): readonly string[];
  readonly isRoot: boolean;
  /** The name of the architecture in Node.js. */
  readonly architecture: string;
  readonly memoryBytes: number;
}

export function machineAt(root: string, facts: Omit<Machine, 'at'>): Machine {
  return { ...facts, at: (absolute) => path.join(root, absolute) };
}

/** Runs programs without the user's locale, because some of the output is parsed. */
export function runProgram(program: string, words: readonly string[]): ProgramResult {
  const directories = [process.env.PATH ?? '', '/usr/sbin:/usr/bin:/sbin:/bin', `${installPaths.engine}/bin`];
  const env = { ...process.env, LC_ALL: 'C', PATH: directories.join(':') };
  const options = { encoding: 'utf8', env, maxBuffer: 2 ** 28 } as const;
  const { status, signal, stdout, stderr, error } = spawnSync(program, words, options);
  if (error !== undefined) return { status: 127, output: error.message };
  return { status: status ?? 1, output: `${stdout}${stderr}`, hasCrashed: signal !== null };
}

/** Returns the program's output. Throws `InstallError` if it fails. */
export function requireSuccess(machine: Machine, program: string, words: readonly string[]): string {
  const { status, output } = machine.run(program, words);
  if (status !== 0) throw new InstallError(`${program} ${words.join(' ')} failed: ${output.trim()}`);
  return output;
}

/** Returns the directory, or else its nearest parent that exists. Minimal systems have no /usr/local. */
export function nearestDirectory(machine: Machine, directory: string): string {
  return existsSync(machine.at(directory)) ? directory : nearestDirectory(machine, path.dirname(directory));
}

const programDirectories = ['/usr/bin', '/usr/sbin', '/bin', '/sbin', '/usr/local/bin', '/usr/local/sbin'];

/** Returns the path of a program of the distribution; null if it is missing. */
export function findProgram(machine: Machine, name: string): string | null {
  const found = programDirectories.find((directory) => existsSync(machine.at(path.join(directory, name))));
  return found === undefined ? null : path.join(found, name);
}
