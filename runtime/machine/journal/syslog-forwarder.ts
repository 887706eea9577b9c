/**
 * Sends the journal to a syslog server. The journal itself is the queue: it has a fixed size, and never waits
 * for a reader. The forwarder keeps only a cursor, and reads nothing while the server is away.
 */

import { StringDecoder } from 'node:string_decoder';
import { backoff } from '../../base/backoff.ts';
import { readFile, writeFile } from '../../base/host/async-files.ts';
import { os } from '../../base/host/system.ts';
import { clearInterval, setInterval, sleep } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import type { SyslogSettings } from '../../config/syslog-schema.ts';
import { countBetween, followJournal, type JournalEntry } from './follow-journal.ts';
import { cursorPattern } from './read-journal.ts';
import { connectSyslog, type SyslogConnection } from './syslog-connection.ts';

export interface ForwarderOptions {
  readonly settings: SyslogSettings;
  /** The name of the settings, for messages. */
  readonly field?: string;
  /** Keeps the cursor while the agent restarts. It must not outlive the log that it points into. */
  readonly cursorFile: string;
  readonly follow?: (
    after: string | null,
    signal: AbortSignal,
    maxMessageBytes: number,
  ) => AsyncIterable<JournalEntry>;
  /**
   * Syslog has no acknowledgements. A message counts as delivered if its connection still works after this
   * time. This is also the first pause after a failure.
   */
  readonly settleMilliseconds?: number;
}

const maxRetryMilliseconds = 30_000;
/** At most 500 messages a second, so that a backlog leaves the agent's thread time for its other work. */
const burst = { messages: 50, pauseMilliseconds: 100 };

const daemonFacility = 3;
const infoSeverity = 6;
/** The journal gives all lines of the agent the same priority. Their level is in the text. */
const agentSeverities: Readonly<Record<string, number>> = { warning: 4, error: 3, fatal: 2 };

export class SyslogForwarder {
  readonly #options: Required<ForwarderOptions>;
  #delivered: string | null = null;
  #problem = '';
  #failures = 0;

  constructor(options: ForwarderOptions) {
    this.#options = { field: 'node.syslog', follow: followJournal, settleMilliseconds: 2_000, ...options };
  }

  /** For `trivet status`. One failure is normal, for example while the network starts. */
  warnings(): readonly string[] {
    if (this.#failures < 2) return [];
    return [
      `The log does not reach ${this.#options.settings.server} (${this.#problem}): check this server and ${this.#options.field}.`,
    ];
  }

  /** Runs until the signal. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { settings, cursorFile, settleMilliseconds } = this.#options;
    const saved = await readFile(cursorFile, 'utf8').catch(() => '');
    if (cursorPattern.test(saved)) this.#delivered = saved;
    while (!signal.aborted) {
      const life = new AbortController();
      const close = (): void => life.abort();
      signal.addEventListener('abort', close);
      await connectSyslog(settings, life)
        .then((connection) => this.#forward(connection, life.signal))
        .then(close, (error) => life.abort(error));
      signal.removeEventListener('abort', close);
      const { reason } = life.signal;
      this.#problem = messageOf(reason instanceof AggregateError ? reason.errors[0] : reason).trim();
      const pause = backoff(this.#failures, { first: settleMilliseconds, max: maxRetryMilliseconds });
      this.#failures += 1;
      await sleep(pause, null, { signal }).catch(() => {});
    }
  }

  async #forward({ send, maxMessageBytes }: SyslogConnection, signal: AbortSignal): Promise<void> {
    let sent = this.#delivered;
    let settling = sent;
    let count = 0;
    const timer = setInterval(() => {
      if (signal.aborted) return;
      if (settling !== this.#delivered || count === 0) this.#confirm(settling);
      settling = sent;
    }, this.#options.settleMilliseconds);
    try {
      for await (const entry of this.#options.follow(sent, signal, maxMessageBytes)) {
        for (const one of [...lossNotices(sent, entry), entry]) {
          signal.throwIfAborted();
          await send(formatSyslog(one, os.hostname(), maxMessageBytes));
        }
        sent = entry.__CURSOR;
        count += 1;
        if (count % burst.messages === 0) await sleep(burst.pauseMilliseconds);
      }
    } finally {
      clearInterval(timer);
    }
  }

  #confirm(cursor: string | null): void {
    this.#failures = 0;
    if (cursor === null || cursor === this.#delivered) return;
    this.#delivered = cursor;
    // Without the file, the next agent only repeats messages.
    writeFile(this.#options.cursorFile, cursor).catch(() => {});
  }
}

function lossNotices(
  sent: string | null,
  { __CURSOR, __REALTIME_TIMESTAMP }: JournalEntry,
): readonly JournalEntry[] {
  const lost = countBetween(sent, __CURSOR);
  if (lost === 0) return [];
  const text = `trivet: warning: ${lost} messages left the journal before they could be sent`;
  return [{ __CURSOR, __REALTIME_TIMESTAMP, SYSLOG_IDENTIFIER: 'trivet', MESSAGE: text }];
}

/**
 * Formats an entry of the journal as a syslog message (RFC 5424, section 6). Pure. Returns one line without
 * its end. A longer message is cut between two characters.
 */
export function formatSyslog(entry: JournalEntry, hostName: string, maxBytes: number): string {
  const text = textOf(entry.MESSAGE).slice(0, maxBytes).trimEnd();
  const level = /^trivet: (warning|error|fatal): /.exec(text)?.[1] ?? '';
  const severity = agentSeverities[level] ?? numberUpTo(7, entry.PRIORITY) ?? infoSeverity;
  const facility = numberUpTo(23, entry.SYSLOG_FACILITY) ?? daemonFacility;
  const line = [
    `<${facility * 8 + severity}>1`,
    new Date(Number(entry.__REALTIME_TIMESTAMP) / 1000).toJSON() ?? '-',
    headerField(hostName, 255),
    headerField(entry.SYSLOG_IDENTIFIER ?? entry._COMM, 48),
    headerField(entry._PID, 128),
    '- -',
    // A line break would begin another message. rsyslog escapes control characters in the same way.
    text.replace(/\p{Cc}/gu, (character) => `#${character.charCodeAt(0).toString(8).padStart(3, '0')}`),
  ].join(' ');
  return new StringDecoder().write(Buffer.from(line).subarray(0, maxBytes));
}

function textOf(field: unknown): string {
  if (!Array.isArray(field)) return typeof field === 'string' ? field : '';
  return typeof field[0] === 'number' ? Buffer.from(field).toString() : textOf(field[0]);
}

function numberUpTo(max: number, field: unknown): number | null {
  const value = Number.parseInt(textOf(field), 10);
  return value >= 0 && value <= max ? value : null;
}

function headerField(field: unknown, maxLength: number): string {
  return (
    textOf(field)
      .slice(0, maxLength)
      .replace(/[^!-~]/g, '_') || '-'
  );
}
