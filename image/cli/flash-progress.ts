import { redrawLine } from '../../runtime/base/terminal-output.ts';

/**
 * Shows the progress of flashing: on a terminal as a line that is redrawn, elsewhere as one line for each
 * phase.
 */

export type Phase = 'checking' | 'writing' | 'reading back';

interface Output {
  readonly isTTY?: boolean;
  write(text: string): unknown;
}

/** The time between two updates of the progress line. */
const redrawMilliseconds = 200;

export class FlashProgress {
  readonly #output: Output;
  readonly #now: () => number;
  #phase: Phase | null = null;
  #startedAt = 0;
  #drawnAt = 0;
  #last = '';

  /** @param now returns milliseconds of a monotonic clock. */
  constructor(output: Output, now: () => number = () => performance.now()) {
    this.#output = output;
    this.#now = now;
  }

  show(phase: Phase, doneBytes: number, totalBytes: number): void {
    const now = this.#now();
    if (phase !== this.#phase) {
      this.end();
      this.#phase = phase;
      this.#startedAt = now;
      this.#drawnAt = Number.NEGATIVE_INFINITY;
    }
    this.#last = progressLine(phase, doneBytes, totalBytes, (now - this.#startedAt) / 1000);
    if (!this.#output.isTTY || now - this.#drawnAt < redrawMilliseconds) return;
    this.#drawnAt = now;
    redrawLine(this.#output, this.#last);
  }

  /** Ends the phase and keeps its last line on the screen. */
  end(): void {
    if (this.#phase === null) return;
    if (this.#output.isTTY) redrawLine(this.#output, this.#last);
    this.#output.write(this.#output.isTTY ? '\n' : `${this.#last}\n`);
    this.#phase = null;
  }
}

/** Formats a line such as `writing       45 %   210 MiB of 466 MiB   23.1 MB/s   0:12 left`. */
export function progressLine(phase: Phase, done: number, total: number, seconds: number): string {
  const percent = total === 0 ? 100 : Math.floor((100 * done) / total);
  const rate = seconds > 0 ? done / seconds : 0;
  const left = rate > 0 && done < total ? `   ${clockText((total - done) / rate)} left` : '';
  const speed = rate > 0 ? `   ${(rate / 1e6).toFixed(1)} MB/s` : '';
  return `${phase.padEnd(12)} ${String(percent).padStart(3)} %   ${sizeText(done)} of ${sizeText(total)}${speed}${left}`;
}

/** Uses binary units (MiB, GiB), because partition sizes are given in these units. */
export function sizeText(bytes: number): string {
  if (bytes >= 2 ** 30) return `${(bytes / 2 ** 30).toFixed(1)} GiB`;
  return `${(bytes / 2 ** 20).toFixed(bytes < 10 * 2 ** 20 ? 1 : 0)} MiB`;
}

function clockText(seconds: number): string {
  const whole = Math.ceil(seconds);
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`;
}
