/**
 * Runs test files in a process. They are run directly with Node.js, because `tap run` loads hooks into every
 * process that a test starts. These hooks slow down hundreds of agents and commands.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Job } from './plan-lanes.ts';

/**
 * The time limit of a process. The tests have their own, shorter limits, so only a file that hangs reaches
 * this one. Some long tests take hours on a slow emulator.
 */
const limitMilliseconds = { usual: 3_000_000, long: 32_400_000 };
/** tap's default time limit of a test. It is long, because builds and clusters share two cores. */
const testLimitSeconds = 1200;
/** A file that prints more than this asserts in an endless loop. */
const maxOutputLength = 5_000_000;
/** The unit of times in /proc (USER_HZ). */
const ticksPerSecond = 100;
const loader = path.join(import.meta.dirname, 'load-files.ts');

export interface JobOptions {
  readonly directory: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
  /** Gives the process the time limit of long tests. */
  readonly isLong?: boolean;
  /**
   * Kills the programs that the process leaves behind. It gets its own session for this, where Linux does not
   * compare its niceness with that of other jobs.
   */
  readonly killsLeftovers?: boolean;
  /** Gets standard output and standard error while the process runs. */
  readonly onText?: (text: string) => void;
}

export interface FileResult {
  readonly file: string;
  /** The file's TAP. */
  readonly output: string;
  /** The standard error of its process. */
  readonly errors: string;
  readonly seconds: number;
  readonly processorSeconds: number;
  /** Why the file failed; null if it passed. */
  readonly failure: string | null;
  /** Its tests have passed, but the process that it shared has failed. */
  readonly isSuspect?: boolean;
}

export type ProcessResult = Omit<FileResult, 'file'>;

/** Returns the results in the order of the files. Files after a crash of the process have no result. */
export async function runJob({ files, niceness }: Job, options: JobOptions): Promise<FileResult[]> {
  if (files.length > 1) return splitByFile(files, await runNode([loader, ...files], niceness, options));
  const result = await runNode(files, niceness, options);
  return files.map((file) => ({ file, ...result }));
}

export function runNode(
  words: readonly string[],
  niceness: number,
  options: JobOptions,
): Promise<ProcessResult> {
  const startedAt = performance.now();
  const child = spawn('nice', ['-n', String(niceness), process.execPath, ...words], {
    cwd: options.directory,
    env: { ...process.env, TAP_TIMEOUT: String(testLimitSeconds), ...options.environment },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: options.killsLeftovers ?? false,
    timeout: options.isLong ? limitMilliseconds.long : limitMilliseconds.usual,
    // tap handles SIGTERM, which therefore does not end an endless loop.
    killSignal: 'SIGKILL',
  });
  const stop = (): void => void child.kill('SIGTERM');
  options.signal.addEventListener('abort', stop);
  const result = { output: '', errors: '', processorSeconds: 0 };
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    result.output += text;
    if (result.output.length <= maxOutputLength || child.killed) return;
    result.errors += `It printed more than ${maxOutputLength} characters.\n`;
    child.kill('SIGKILL');
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => (result.errors += text));
  if (options.onText) for (const pipe of [child.stdout, child.stderr]) pipe.on('data', options.onText);
  child.on('error', (error) => (result.errors += `${error.message}\n`));
  child.on('exit', () => {
    options.signal.removeEventListener('abort', stop);
    result.processorSeconds = takeProcessorSeconds();
    if (options.killsLeftovers && child.pid !== undefined) killGroup(child.pid);
    // A program that the test has left behind may keep the pipes open.
    for (const pipe of [child.stdout, child.stderr]) setTimeout(() => pipe.destroy(), 5_000).unref();
  });
  // The time of earlier children, such as the bundler, does not belong to a test.
  countedTicks ??= readTicksOfChildren();
  return new Promise((resolve) =>
    child.on('close', (code, signal) => {
      const failure = code === 0 ? null : `ended with ${signal ?? code}`;
      resolve({ ...result, seconds: (performance.now() - startedAt) / 1000, failure });
    }),
  );
}

function killGroup(leader: number): void {
  try {
    process.kill(-leader, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

let countedTicks: number | undefined;

/**
 * Returns the processor time of the child that has just ended, with the programs that it has waited for. If
 * two children end in the same instant, the first gets the time of both.
 */
function takeProcessorSeconds(): number {
  const before = countedTicks ?? 0;
  countedTicks = readTicksOfChildren();
  return (countedTicks - before) / ticksPerSecond;
}

/** Adds the fields `cutime` and `cstime` of proc_pid_stat(5). */
function readTicksOfChildren(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8')
    .replace(/^.*\) /, '')
    .split(' ');
  return Number(fields[13]) + Number(fields[14]);
}

/** Splits the output of `load-files.ts`. */
function splitByFile(files: readonly string[], whole: ProcessResult): FileResult[] {
  const parts = whole.output.split(/^# Subtest: .*\n/m).slice(1);
  const results = files.slice(0, Math.max(1, parts.length)).map((file, index) => {
    const part = parts[index] ?? '';
    const hasPassed = /^ok /m.test(part) && !/^not ok /m.test(part);
    return {
      file,
      output: part.replace(/^(?=(not )?ok )/gm, '# ').replace(/^ {4}/gm, ''),
      errors: whole.errors,
      seconds: Number(/^(?:not )?ok .* # time=([\d.]+)ms$/m.exec(part)?.[1] ?? 0) / 1000,
      processorSeconds: Number(/^# processor=(.*)$/m.exec(part)?.[1] ?? 0),
      failure: hasPassed ? null : 'failed in a process with other files',
    };
  });
  if (whole.failure === null || results.some(({ failure }) => failure !== null)) return results;
  // The process has failed outside of the tests. Any of the files can be the cause.
  return results.map((result) => ({
    ...result,
    isSuspect: true,
    failure: `its shared process ${whole.failure}`,
  }));
}
