/**
 * Writes to the consoles of this machine. Writing never blocks on a slow console, such as a serial line that
 * nobody reads. The rest of a text is written later, and screens that have become outdated in the meantime
 * are skipped.
 */
import { closeSync, constants, openSync, writeSync } from 'node:fs';
import tty from 'node:tty';
import { readOrEmpty } from '../../base/files/optional-files.ts';
import { drawAsLines, drawOnTerminal, leaveTerminal, lineSize, screenSizeOn } from './drawing.ts';
import type { ScreenSize } from './screen.ts';

/** A serial line gets changes at most once in this interval, so that its recorded output stays short. */
const lineEveryMilliseconds = 10_000;

/**
 * The devices of the kernel's consoles. `tty0`, the virtual console in the foreground, is replaced by the
 * first virtual console, which is the one visible after boot.
 */
export function consoleDevices(active = readOrEmpty('/sys/class/tty/console/active')): string[] {
  return active
    .split(/\s+/)
    .filter((name) => /^[A-Za-z0-9]+$/.test(name))
    .map((name) => `/dev/${name === 'tty0' ? 'tty1' : name}`);
}

/** Whether the device is a virtual terminal. Other devices may not understand escape sequences. */
function isScreen(device: string): boolean {
  return /^\/dev\/tty\d+$/.test(device);
}

export class ConsoleTerminal {
  readonly device: string;
  readonly #descriptor: number;
  readonly #isScreen: boolean;
  readonly #terminal: ScreenSize;
  #shown: readonly string[] | null = null;
  #pending = Buffer.alloc(0);
  #shownAt = Number.NEGATIVE_INFINITY;

  /** Throws if the device cannot be opened. */
  constructor(device: string) {
    this.device = device;
    this.#descriptor = openSync(device, constants.O_WRONLY | constants.O_NOCTTY | constants.O_NONBLOCK);
    this.#isScreen = isScreen(device);
    this.#terminal = this.#isScreen ? sizeOf(device) : lineSize;
  }

  /** The columns and rows that the lines for `show` may fill. */
  get size(): ScreenSize {
    return this.#isScreen ? screenSizeOn(this.#terminal) : lineSize;
  }

  /** @param now monotonic milliseconds */
  show(lines: readonly string[], now: number): void {
    this.#flush();
    if (this.#pending.length > 0 || this.#mustWait(now)) return;
    const text = this.#isScreen
      ? drawOnTerminal(lines, this.#shown, this.#terminal)
      : drawAsLines(lines, this.#shown);
    this.#shown = lines;
    if (text === '') return;
    this.#shownAt = now;
    this.#pending = Buffer.from(text, 'latin1');
    this.#flush();
  }

  close(): void {
    if (this.#isScreen && this.#shown !== null) {
      this.#pending = Buffer.concat([this.#pending, Buffer.from(leaveTerminal(this.#terminal), 'latin1')]);
      this.#flush();
    }
    closeSync(this.#descriptor);
  }

  #mustWait(now: number): boolean {
    return !this.#isScreen && now - this.#shownAt < lineEveryMilliseconds;
  }

  #flush(): void {
    try {
      while (this.#pending.length > 0) {
        const written = writeSync(this.#descriptor, this.#pending);
        this.#pending = this.#pending.subarray(written);
      }
    } catch (error) {
      // EAGAIN: the device's buffer is full, so keep the unwritten text. After any other error the device is
      // lost, so drop the rest.
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') this.#pending = Buffer.alloc(0);
    }
  }
}

function sizeOf(device: string): ScreenSize {
  const smallest = { columns: 80, rows: 25 };
  const descriptor = openSync(device, constants.O_WRONLY | constants.O_NOCTTY | constants.O_NONBLOCK);
  if (!tty.isatty(descriptor)) {
    closeSync(descriptor);
    return smallest;
  }
  const stream = new tty.WriteStream(descriptor);
  const [columns, rows] = stream.getWindowSize();
  stream.destroy();
  return columns > 0 && rows > 0 ? { columns, rows } : smallest;
}
