/**
 * Runs a program and waits until it exits. If it fails, the error shows the command and the end of its
 * output.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { BuildError } from '../build-error.ts';

export interface RunOptions {
  readonly cwd?: string;
  /**
   * The complete environment. Default: `buildEnvironment()`, which takes only PATH from the user's
   * environment.
   */
  readonly env?: NodeJS.ProcessEnv;
  /** Shown in messages instead of the program's name. */
  readonly shownAs?: string;
  /** Gets each line of both outputs while the program runs. */
  readonly onLine?: (line: string) => void;
}

/** A compiler in a Dockerfile prints its errors to standard output, so a failure shows both outputs. */
const maxShownCharacters = 65_536;

export interface RunResult {
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * The environment of every program of a build. It fixes the language and the time zone, so that the output is
 * reproducible.
 */
export function buildEnvironment(extra: Readonly<Record<string, string>> = {}): Record<string, string> {
  return {
    PATH: process.env.PATH ?? '/usr/bin:/bin:/usr/sbin:/sbin',
    LC_ALL: 'C.UTF-8',
    TZ: 'UTC',
    ...extra,
  };
}

/** @throws BuildError `missing-tool` when the program does not exist, `command-failed` when it fails. */
export function run(
  command: string,
  commandArguments: readonly string[],
  options: RunOptions = {},
): Promise<RunResult> {
  const shown = options.shownAs ?? command;
  return new Promise((resolve, reject) => {
    const child = spawn(command, [...commandArguments], {
      cwd: options.cwd,
      env: options.env ?? buildEnvironment(),
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const result = { stdout: '', stderr: '' };
    let both = '';
    for (const name of ['stdout', 'stderr'] as const) {
      child[name].setEncoding('utf8').on('data', (text: string) => {
        result[name] += text;
        both = `${both}${text}`.slice(-maxShownCharacters);
      });
      if (options.onLine) createInterface({ input: child[name] }).on('line', options.onLine);
    }
    child.on('error', (cause) => reject(startFailure(shown, options.cwd, cause)));
    child.on('close', (code, signal) => {
      if (code === 0) resolve(result);
      else reject(runFailure([shown, ...commandArguments], signal ?? `exit code ${code}`, both));
    });
  });
}

function startFailure(
  command: string,
  directory: string | undefined,
  cause: NodeJS.ErrnoException,
): BuildError {
  // Node reports ENOENT for a missing program and for a missing directory.
  if (directory !== undefined && !existsSync(directory)) {
    const message = `"${command}" could not be started: there is no directory ${directory}.`;
    return new BuildError('command-failed', message, { cause });
  }
  if (cause.code === 'ENOENT') {
    return new BuildError('missing-tool', `The program "${command}" is not on this machine.`, { cause });
  }
  return new BuildError('command-failed', `"${command}" could not be started: ${cause.message}`, { cause });
}

function runFailure(words: readonly string[], how: string, output: string): BuildError {
  const tail = output.trimEnd().split('\n').slice(-15).join('\n  ');
  const command = words.join(' ');
  const shown = command.length > 300 ? `${command.slice(0, 300)} …` : command;
  return new BuildError('command-failed', `A program of the build failed (${how}): ${shown}\n  ${tail}`);
}
