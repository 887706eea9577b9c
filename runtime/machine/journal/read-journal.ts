/** Reads systemd's journal with `journalctl`. On a device, the journal is in memory and begins at boot. */
import { once } from 'node:events';
import { spawn } from '../../base/host/programs.ts';

/** The logs that `trivet logs` can show, each with the `journalctl` options that select its messages. */
export const logUnits = {
  agent: ['--unit=trivet.service'],
  // An appliance uses the first unit name, and `trivet install` uses the second.
  containerd: ['--unit=containerd.service', '--unit=trivet-containerd.service'],
  system: [],
} as const satisfies Readonly<Record<string, readonly string[]>>;

export type LogUnit = keyof typeof logUnits;

/**
 * `journalctl` matches; `+` means "or". They select all messages of the agent and containerd, systemd's
 * messages about both, and the warnings and errors of all other programs.
 */
export const importantMessages: readonly string[] = [
  '_SYSTEMD_UNIT=trivet.service',
  '_SYSTEMD_UNIT=containerd.service',
  '+',
  'UNIT=trivet.service',
  'UNIT=containerd.service',
  '+',
  ...[0, 1, 2, 3, 4].map((priority) => `PRIORITY=${priority}`),
];

export interface JournalOptions {
  /** Options and matches of `journalctl` that select the messages. */
  readonly choice: readonly string[];
  /** A cursor. Only messages after it are returned. Null for all messages of this boot. */
  readonly after: string | null;
  /**
   * The number of latest messages to return. Has an effect only if `after` is null. Default: all messages.
   */
  readonly lines?: number;
  /** The maximum length of the text. If it is longer, only its end is returned. */
  readonly maxBytes: number;
}

export interface JournalPart {
  /** Whole lines; '' if there are no messages. */
  readonly text: string;
  /** The cursor of the last message. Without new messages, it is the `after` of the request. */
  readonly cursor: string | null;
}

export type ReadJournal = (requested: JournalOptions) => Promise<JournalPart>;

export const cursorPattern = /^[a-z0-9=;]{1,300}$/;
const cursorLine = /^-- cursor: (.*)\n$/;

/** Rejects if `journalctl` is missing or fails. */
export async function readJournal({ choice, after, lines, maxBytes }: JournalOptions): Promise<JournalPart> {
  const place = after === null ? ['--boot'] : [`--after-cursor=${after}`];
  const count = after === null && lines !== undefined ? [`--lines=${lines}`] : [];
  const options = ['--quiet', '--no-pager', '--output=short-iso', '--show-cursor', ...place, ...count];
  const child = spawn('journalctl', [...options, ...choice], { stdio: ['ignore', 'pipe', 'pipe'] });
  const [text, problem, [code]] = await Promise.all([
    endOf(child.stdout, maxBytes),
    endOf(child.stderr, 1_000),
    once(child, 'close') as Promise<[number | null]>,
  ]);
  // If no message matches, journalctl exits with code 1 and prints no error.
  const isEmpty = code === 1 && problem.trim() === '';
  if (code !== 0 && !isEmpty) throw new Error(`journalctl: ${problem.trim() || `exit code ${code}`}`);
  const at = text.lastIndexOf('\n', text.length - 2) + 1;
  const [, cursor] = cursorLine.exec(text.slice(at)) ?? [];
  return cursor === undefined ? { text, cursor: after } : { text: text.slice(0, at), cursor };
}

/** Reads a stream. Returns only the whole lines in its last `maxBytes` bytes. */
async function endOf(stream: AsyncIterable<Buffer>, maxBytes: number): Promise<string> {
  let pieces: Buffer[] = [];
  let length = 0;
  let isShortened = false;
  const shorten = (): void => {
    pieces = [Buffer.concat(pieces).subarray(length - maxBytes)];
    length = maxBytes;
    isShortened = true;
  };
  for await (const piece of stream) {
    pieces.push(piece);
    length += piece.length;
    if (length > 2 * maxBytes) shorten();
  }
  if (length > maxBytes) shorten();
  const text = Buffer.concat(pieces).toString('utf8');
  return isShortened ? text.slice(text.indexOf('\n') + 1) : text;
}
