/**
 * Runs test files, several at a time, each in its own process. The files are run directly with Node.js,
 * because `tap run` loads hooks into every process that a test starts. These hooks slow down hundreds of
 * agents and commands.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { getPriority, setPriority } from 'node:os';
import type { TapProgress } from './tap-progress.ts';

/**
 * The time limit of a test file. The tests have their own, shorter limits, so only a file that hangs reaches
 * this one. Some long tests take more than an hour.
 */
const limitMilliseconds = { usual: 3_000_000, long: 14_400_000 };
/** The nice value of a file with a low priority. It gets about a third of the share of other processes. */
const lowPriority = Math.min(19, getPriority() + 5);
/**
 * tap's default time limit of a test, in seconds. It is long, because builds and clusters of processes share
 * two cores.
 */
const testLimitSeconds = 1200;

export interface TestRun {
  readonly directory: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly progress: TapProgress;
  readonly hasLowPriority: (file: string) => boolean;
}

interface FileResult {
  readonly output: string;
  readonly milliseconds: number;
  /** Why the process failed; null if it ended with 0. */
  readonly failure: string | null;
}

/**
 * Runs the files of all lanes, and passes their results to `run.progress` in the order in which the files
 * end. Each lane runs one file at a time. A lane that has no files left takes files from the lane with the
 * most files. After SIGTERM or SIGINT, waits for the running files to end, and then rejects.
 */
export async function runTestFiles(lanes: readonly (readonly string[])[], run: TestRun): Promise<void> {
  const children = new Set<ChildProcess>();
  let stopping = false;
  const stop = (signal: NodeJS.Signals): void => {
    stopping = true;
    for (const child of children) child.kill(signal);
  };
  process.once('SIGTERM', stop);
  process.once('SIGINT', stop);
  const waiting = lanes.map((files) => [...files]);
  const longest = (): string[] => waiting.reduce((a, b) => (b.length > a.length ? b : a));
  const work = async (own: string[]): Promise<void> => {
    const next = (): string | undefined => own.shift() ?? longest().shift();
    for (let file = next(); file !== undefined && !stopping; file = next())
      tell(file, await runFile(file, run, children), run.progress);
  };
  await Promise.all(waiting.map(work));
  process.removeListener('SIGTERM', stop);
  process.removeListener('SIGINT', stop);
  if (stopping) throw new Error('it was stopped');
}

function runFile(
  file: string,
  { directory, environment, hasLowPriority }: TestRun,
  children: Set<ChildProcess>,
): Promise<FileResult> {
  const startedAt = performance.now();
  const child = spawn(process.execPath, [file], {
    cwd: directory,
    env: { ...process.env, TAP_TIMEOUT: String(testLimitSeconds), ...environment },
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: file.endsWith('.long.test.ts') ? limitMilliseconds.long : limitMilliseconds.usual,
  });
  if (child.pid !== undefined && hasLowPriority(file)) setPriority(child.pid, lowPriority);
  children.add(child);
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  return new Promise((resolve) => {
    const end = (failure: string | null): void => {
      children.delete(child);
      resolve({ output, milliseconds: performance.now() - startedAt, failure });
    };
    child.on('error', (error) => end(error.message));
    child.on('close', (code, signal) => end(code === 0 ? null : `ended with ${signal ?? code}`));
  });
}

/** Passes a file's output to `progress` as one test that contains the file's tests. */
function tell(file: string, { output, milliseconds, failure }: FileResult, progress: TapProgress): void {
  progress.line(`# Subtest: ${file}`);
  for (const line of output.trimEnd().split('\n')) progress.line(`    ${line}`);
  progress.line(`${failure === null ? 'ok' : 'not ok'} 1 - ${file} # time=${milliseconds.toFixed(0)}ms`);
  if (failure !== null) for (const line of ['---', `process: ${failure}`, '...']) progress.line(`  ${line}`);
}
