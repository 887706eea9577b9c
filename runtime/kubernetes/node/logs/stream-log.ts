/** Sends the log of a container to a client such as `kubectl logs`. (pkg/kubelet/kuberuntime/logs) */

import { sleep } from '../../../base/host/time.ts';
import { openAtTail, openSince } from './find-start.ts';
import { readLogLine } from './log-line.ts';
import { LogReader } from './log-reader.ts';

export interface LogOptions {
  /** Send new lines until the container ends. */
  readonly follow: boolean;
  /** Begin each line with its time. */
  readonly timestamps: boolean;
  /** Only the last lines; null for all. */
  readonly tailLines: number | null;
  /** Only lines from this moment on, in milliseconds since 1970; null for all. */
  readonly sinceMilliseconds: number | null;
  readonly limitBytes: number | null;
}

export type LogSink = (bytes: Uint8Array) => void | Promise<void>;

const blockBytes = 64 * 1024;
/** The engine splits lines at 16 KiB. A much longer line is damage, such as zeros after a power cut. */
const maxLineBytes = 256 * 1024;
const newline = 0x0a;
const pollMilliseconds = 200;

/**
 * @param file the file into which the engine writes. Full files are in the same directory (`log-files.ts`).
 * @param hasEnded returns whether the container has ended, so that its log is complete
 * @throws the file system's error if there is no such log
 */
export async function streamLog(
  file: string,
  options: LogOptions,
  hasEnded: () => Promise<boolean>,
  sink: LogSink,
  signal: AbortSignal,
): Promise<void> {
  const { follow, tailLines, sinceMilliseconds } = options;
  const reader = await (tailLines !== null
    ? openAtTail(file, tailLines)
    : sinceMilliseconds !== null
      ? openSince(file, sinceMilliseconds)
      : LogReader.open(file));
  const wait = () => sleep(pollMilliseconds, undefined, { signal }).catch(() => {});
  try {
    const writer = new LogWriter(options, sink);
    const block = Buffer.alloc(blockBytes);
    let rest: Buffer = Buffer.alloc(0);
    // Call `hasEnded` before reading. If it returns true, the following read is sure to get the container's
    // whole output.
    for (let isLast = !follow || (await hasEnded()); !signal.aborted && !writer.isFull;) {
      const length = await reader.read(block);
      const text = Buffer.concat([rest, block.subarray(0, length)]);
      const end = text.lastIndexOf(newline) + 1;
      // Copy the rest, so that it does not keep the whole block in memory.
      rest = Buffer.from(text.subarray(text.length - end > maxLineBytes ? text.length : end));
      // Latin-1 keeps every byte. A log need not be UTF-8, and the engine splits long lines within
      // characters.
      await writer.write(text.toString('latin1', 0, end));
      if (length > 0) continue;
      const state = reader.look();
      if (state === 'full') {
        await reader.next();
        rest = Buffer.alloc(0);
      } else if (state === 'changing') await wait();
      else if (isLast) return;
      else {
        isLast = await hasEnded();
        if (!isLast) await wait();
      }
    }
  } finally {
    await reader.close();
  }
}

/** Converts the lines of the log to the output that the client has requested. */
class LogWriter {
  readonly #options: LogOptions;
  readonly #sink: LogSink;
  #left: number;
  #linesLeft: number;
  /** Whether the next part begins a line. */
  #isStart = true;

  constructor(options: LogOptions, sink: LogSink) {
    this.#options = options;
    this.#sink = sink;
    this.#left = options.limitBytes ?? Number.POSITIVE_INFINITY;
    // The container may write more lines while its last lines are read.
    this.#linesLeft = (options.follow ? null : options.tailLines) ?? Number.POSITIVE_INFINITY;
  }

  get isFull(): boolean {
    return this.#left <= 0 || this.#linesLeft <= 0;
  }

  async write(lines: string): Promise<void> {
    const { sinceMilliseconds, timestamps } = this.#options;
    const texts: string[] = [];
    for (const each of lines.split('\n')) {
      if (this.isFull) break;
      const line = readLogLine(each);
      if (line === null || (sinceMilliseconds !== null && Date.parse(line.time) < sinceMilliseconds))
        continue;
      if (timestamps && this.#isStart) texts.push(withNineDigits(line.time), ' ');
      texts.push(line.text, line.isPart ? '' : '\n');
      this.#isStart = !line.isPart;
      if (!line.isPart) this.#linesLeft -= 1;
    }
    const bytes = Buffer.from(texts.join(''), 'latin1').subarray(0, this.#left);
    this.#left -= bytes.length;
    if (bytes.length > 0) await this.#sink(bytes);
  }
}

/**
 * Restores the zeros that the engine leaves out of a time's fraction, so that times can be sorted as texts.
 */
function withNineDigits(time: string): string {
  return time.replace(/(?<=T\d\d:\d\d:\d\d)\.?(\d*)/, (_, digits: string) => `.${digits.padEnd(9, '0')}`);
}
