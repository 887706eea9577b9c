/** Prints the milestones of a long wait, and between them a sign of life. */
import type { Output } from '../../image/local/qemu/lab/live-view.ts';

/** Without a terminal, each sign of life takes a line. */
const everyMilliseconds = { terminal: 1_000, file: 30_000 };

export class Progress {
  readonly #output: Output;
  readonly #startedAt = performance.now();
  readonly #timer: NodeJS.Timeout;
  #awaited = '';

  constructor(output: Output) {
    this.#output = output;
    const pause = everyMilliseconds[output.isTTY ? 'terminal' : 'file'];
    this.#timer = setInterval(() => this.#write(`${this.#awaited} …`, output.isTTY ? '' : '\n'), pause);
  }

  waitFor(awaited: string): void {
    this.#awaited = awaited;
  }

  reached(milestone: string): void {
    this.#write(milestone, '\n');
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #write(text: string, end: string): void {
    const seconds = ((performance.now() - this.#startedAt) / 1_000).toFixed(0).padStart(6);
    this.#output.write(`${this.#output.isTTY ? '\r\x1b[K' : ''}${seconds} s  ${text}${end}`);
  }
}
