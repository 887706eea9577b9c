/** Prints what a build is doing, and records how long each stage takes. */

export interface StageTime {
  readonly stage: string;
  readonly seconds: number;
}

const announcementColumns = 20;

export class Progress {
  readonly times: StageTime[] = [];
  readonly #say: (line: string) => void;
  readonly #announce: (line: string) => void;
  readonly #startedAt = performance.now();

  /**
   * @param say prints one line, given without its line end.
   * @param announce shows the current stage on a terminal until the next line replaces it.
   */
  constructor(say: (line: string) => void, announce: (line: string) => void = () => {}) {
    this.#say = say;
    this.#announce = announce;
  }

  /** Prints something that the user should know. The build continues. */
  warn(text: string): void {
    this.#say(`warning: ${text}`);
  }

  /** Prints a step of a slow stage. The line is long enough to cover the stage's announcement. */
  step(text: string): void {
    this.#say(`  ${text}`.padEnd(announcementColumns));
  }

  /**
   * Runs a stage. `remark` returns a few words about the result, which are printed after the stage's time.
   */
  async stage<T>(stage: string, work: () => Promise<T>, remark: (value: T) => string = () => ''): Promise<T> {
    const startedAt = performance.now();
    this.#announce(`${stage.padEnd(14)}    … `);
    const value = await work();
    const seconds = (performance.now() - startedAt) / 1000;
    this.times.push({ stage, seconds });
    const words = remark(value);
    this.#say(`${stage.padEnd(14)} ${seconds.toFixed(1).padStart(6)} s${words ? `   ${words}` : ''}`);
    return value;
  }

  get totalSeconds(): number {
    return (performance.now() - this.#startedAt) / 1000;
  }
}
