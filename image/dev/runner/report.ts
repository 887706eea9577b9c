/** Prints a line for each test file, the whole log of a file that fails, and the totals. */
import { longOnly } from '../../../runtime/testing/long-run.ts';
import { type Counts, countAssertions, skipReasons } from './count-assertions.ts';
import type { Job } from './plan-lanes.ts';
import type { FileResult } from './run-job.ts';

/** Tests that take longer than this get a line of their own, because they decide how long a run takes. */
const slowMilliseconds = 20_000;

export class Report {
  readonly #say: (text: string) => void;
  readonly #counts: Counts = { passed: 0, failed: 0, skipped: 0 };
  /** The files with skipped tests, and the flaky and failed ones, for the end of the report. */
  readonly #summary: string[] = [];
  #processorSeconds = 0;
  #endedFiles = 0;

  constructor(say: (text: string) => void) {
    this.#say = say;
  }

  progress(files: number, seconds: number, running: readonly Job[]): void {
    const names = running.map((job) => job.files[0]?.split('/').slice(-2).join('/')).join(', ');
    this.#say(
      `...     ${this.#endedFiles} of ${files} files after ${Math.round(seconds)} s, failures: ${this.#counts.failed}; running: ${names}`,
    );
  }

  /** Returns a listener for a job's output, which prints the first failure of each file before it ends. */
  follow({ files }: Job): (text: string) => void {
    let [file, rest] = [files[0], ''];
    return (text) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop()!;
      for (const line of lines) {
        if (line.startsWith('# Subtest: ')) file = files.find((one) => line.endsWith(` ${one}`)) ?? file;
        const failure = /^ *not ok \d+ - (?!.* # TODO)(.*)/.exec(line)?.[1];
        if (failure === undefined || file === undefined) continue;
        this.#say(`failing ${file}: ${failure}`);
        file = undefined;
      }
    };
  }

  onlyRun(result: FileResult): void {
    this.#print(result.failure === null ? 'ok' : 'FAILED', result);
    if (result.failure !== null) this.#summary.push(`FAILED  ${result.file}`);
    this.#count(result);
  }

  /** The file has failed, and is counted only after its second run. */
  firstRun(result: FileResult, reason: string): void {
    this.#print('AGAIN', result);
    this.#say(`    It gets a second try, because ${reason}.`);
  }

  secondRun(result: FileResult, first: FileResult): void {
    const verdict = result.failure === null ? 'FLAKY' : 'FAILED';
    this.#print(verdict, result);
    if (verdict === 'FLAKY') this.#say(`    The log of its first run:\n${logOf(first)}`);
    this.#summary.push(`${verdict.padEnd(8)}${result.file}`);
    this.#count(result);
  }

  /** Counts a failure that belongs to no file. */
  fail(message: string): void {
    this.#summary.push(`FAILED  ${message}`);
    this.#counts.failed += 1;
  }

  /** @returns whether the run has passed. */
  end(seconds: number): boolean {
    const { passed, failed, skipped } = this.#counts;
    for (const line of ['', ...this.#summary]) this.#say(line);
    this.#say(`all tests took ${formatTimes(seconds, this.#processorSeconds)}; ${skipped} skipped`);
    this.#say(`${passed} passed, ${failed} failed`);
    return failed === 0;
  }

  #print(verdict: string, result: FileResult): void {
    this.#processorSeconds += result.processorSeconds;
    this.#say(`${verdict.padEnd(8)}${result.file}  ${formatTimes(result.seconds, result.processorSeconds)}`);
    for (const [, name, time] of result.output.matchAll(/^(?:not )?ok \d+ - (.*) # time=([\d.]+)ms$/gm))
      if (Number(time) > slowMilliseconds)
        this.#say(`          ${Math.round(Number(time) / 1000)} s  ${name}`);
    if (result.failure !== null) this.#say(logOf(result));
  }

  #count({ file, output, failure }: FileResult): void {
    this.#endedFiles += 1;
    for (const reason of skipReasons(output))
      if (reason !== longOnly.skip) this.#summary.unshift(`SKIPPED ${file}: ${reason}`);
    const { passed, failed, skipped } = countAssertions(output);
    this.#counts.passed += passed;
    this.#counts.skipped += skipped;
    // A file can fail although all its assertions have passed, for example by a crash.
    this.#counts.failed += Math.max(failed, failure === null ? 0 : 1);
  }
}

function formatTimes(seconds: number, processorSeconds: number): string {
  return `${seconds.toFixed(1)} s, processor ${processorSeconds.toFixed(1)} s`;
}

function logOf({ output, errors, failure }: FileResult): string {
  return `${output}${errors}${failure}`.replace(/^/gm, '    ');
}
