/** Follows systemd's journal with `journalctl`, which waits while nobody takes its messages. */
import { spawn } from '../../base/host/programs.ts';

/** A field is an array if it has bytes that are not printable, or several values. */
export type JournalEntry = Readonly<Record<string, unknown>> & { readonly __CURSOR: string };

const fields = 'MESSAGE,PRIORITY,SYSLOG_FACILITY,SYSLOG_IDENTIFIER,_COMM,_PID';

/**
 * Throws when `journalctl` ends, also because of the signal.
 * @param after a cursor, or null for all messages of this boot
 */
export async function* followJournal(
  after: string | null,
  signal: AbortSignal,
): AsyncGenerator<JournalEntry> {
  const place = after === null ? '--boot' : `--after-cursor=${after}`;
  const options = [
    '--quiet',
    '--follow',
    '--no-tail',
    '--all',
    '--output=json',
    `--output-fields=${fields}`,
    place,
  ];
  const child = spawn('journalctl', options, {
    signal,
    killSignal: 'SIGKILL',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  let problem = new Error('journalctl has ended');
  child.on('error', (error) => {
    problem = error;
  });
  let rest = '';
  for await (const piece of child.stdout.setEncoding('utf8')) {
    const lines = (piece as string).split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    for (const line of lines) yield JSON.parse(line) as JournalEntry;
  }
  throw problem;
}

/** The number of messages between two cursors, or 0 if they are from different journals. */
export function countBetween(earlier: string | null, later: string): number {
  const [from, to] = [earlier ?? '', later].map((cursor) => /^s=(\w+);i=([0-9a-f]+)/.exec(cursor));
  if (!from || !to || from[1] !== to[1]) return 0;
  return Math.max(0, Number.parseInt(to[2]!, 16) - Number.parseInt(from[2]!, 16) - 1);
}
