/**
 * Reads the TAP output (version 14) of a run of test files. Prints one line for each file and for each slow
 * test in it, and the whole output of a file that fails. Counts assertions, which are the test points that
 * contain no other test points.
 */

interface TapSums {
  readonly passed: number;
  readonly failed: number;
}

const point = /^( *)(not )?ok\b(.*)$/;
/** Tests that take longer than this get a line of their own, because they decide how long a run takes. */
const slowMilliseconds = 20_000;

export class TapProgress {
  readonly #say: (line: string) => void;
  #passed = 0;
  #failed = 0;
  /** The lines of the current file. */
  #file: string[] = [];
  /**
   * For each depth, the number of test points whose parent has not been read yet. In TAP, a parent follows
   * its children.
   */
  #counted: number[] = [];
  #failedAt: number[] = [];
  /** The lines after a failed file say how it ended, so print them too. */
  #showingDiagnostics = false;

  /** @param say prints one line. */
  constructor(say: (line: string) => void) {
    this.#say = say;
  }

  /** Processes one line of TAP, without its line end. */
  line(text: string): void {
    if (this.#showingDiagnostics) {
      this.#showingDiagnostics = text.startsWith('  ') && text !== '  ...';
      if (text.startsWith('  ')) {
        this.#say(text);
        return;
      }
    }
    const match = point.exec(text);
    this.#file.push(text);
    if (!match) return;
    const depth = (match[1] ?? '').length / 4;
    const failed = match[2] !== undefined;
    const description = match[3] ?? '';
    // Diagnostics can contain lines that look like test points. Skip them: their indentation is not a
    // multiple of four spaces.
    if (!Number.isInteger(depth)) return;
    this.#count(depth, failed, description);
    if (depth === 0) this.#endOfFile(failed, description);
  }

  /**
   * Prints the output of an unfinished file.
   * @returns the sums.
   */
  end(): TapSums {
    if (this.#file.some((line) => line.startsWith('    '))) for (const line of this.#file) this.#say(line);
    return { passed: this.#passed, failed: this.#failed };
  }

  #count(depth: number, failed: boolean, description: string): void {
    const children = this.#counted[depth + 1] ?? 0;
    const failedChildren = this.#failedAt[depth + 1] ?? 0;
    this.#counted.length = depth + 1;
    this.#failedAt.length = depth + 1;
    const skipped = /# (skip|todo)\b/i.test(description);
    // A point with children is normally not counted. The exception is a point that failed although all its
    // children passed, for example after a timeout.
    const isAssertion = children === 0 || (failed && failedChildren === 0);
    if (isAssertion && !skipped) {
      if (failed) this.#failed += 1;
      else this.#passed += 1;
    }
    this.#counted[depth] = (this.#counted[depth] ?? 0) + 1;
    this.#failedAt[depth] = (this.#failedAt[depth] ?? 0) + (failed && !skipped ? 1 : 0);
  }

  #endOfFile(failed: boolean, description: string): void {
    const [, name = '', milliseconds] = /^ \d+ - (.*?)(?: # time=([\d.]+)ms)?$/.exec(description) ?? [];
    const seconds = milliseconds === undefined ? '' : `  ${(Number(milliseconds) / 1000).toFixed(1)} s`;
    if (failed) for (const line of this.#file) this.#say(line);
    this.#say(`${failed ? 'FAILED' : 'ok    '}  ${name || description.trim()}${seconds}`);
    for (const line of this.#file.slice(0, -1)) this.#tellSlowTest(line);
    this.#file = [];
    this.#showingDiagnostics = failed;
    // Forget the points of a test that ended without a result line of its own. Otherwise they would count for
    // the next file.
    this.#counted = [];
    this.#failedAt = [];
  }

  #tellSlowTest(line: string): void {
    const [, name = '', milliseconds] = /^ {4}(?:not )?ok \d+ - (.*) # time=([\d.]+)ms$/.exec(line) ?? [];
    if (Number(milliseconds) > slowMilliseconds)
      this.#say(`          ${(Number(milliseconds) / 1000).toFixed(0)} s  ${name}`);
  }
}
