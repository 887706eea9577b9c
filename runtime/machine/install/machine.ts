/**
 * The machine as `trivet install` uses it. Tests use a directory as the root, and replace the programs with
 * fakes.
 */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { installPaths } from './paths.ts';

export interface ProgramResult {
  /** The exit code. 127 if the program does not exist. */
  readonly status: number;
  readonly output: string;
}

export interface Machine {
  /**
   * Returns the real path of a file of the machine. The result equals `absolute`, except in tests, where the
   * machine's root is a directory.
   */
  at(absolute: string): string;
  /** Runs a program and waits for its end. `output` has standard output and standard error. */
  run(program: string, words: readonly string[]): ProgramResult;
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
  const { status, stdout, stderr, error } = spawnSync(program, words, { encoding: 'utf8', env });
  if (error !== undefined) return { status: 127, output: error.message };
  return { status: status ?? 1, output: `${stdout}${stderr}` };
}
