/** Sends the audit log to the server in `api.audit.syslog`. While that is away, the files are the queue. */

import { isDeepStrictEqual } from 'node:util';
import { dateNow, sleep } from '../../../base/host/time.ts';
import type { Config } from '../../../config/schema.ts';
import { shortenEvent } from '../../../kubernetes/apiserver/audit/shorten-event.ts';
import type { JournalEntry } from '../../../machine/journal/follow-journal.ts';
import { SyslogForwarder } from '../../../machine/journal/syslog-forwarder.ts';
import { auditFileOf, readAuditAfter } from './read-audit.ts';

/** "log audit" in RFC 5424, section 6.2.1. */
const auditFacility = '13';
const pollMilliseconds = 1_000;
/** The header of a message, with the longest host name of Linux. */
const headerBytes = 116;

export class AuditSyslog {
  #running: { wanted: unknown; forwarder: SyslogForwarder; stop: AbortController } | null = null;

  use(config: Config): void {
    const [settings, file] = [config.api.audit?.syslog, auditFileOf(config)];
    if (isDeepStrictEqual(this.#running?.wanted, { settings, file })) return;
    this.close();
    if (settings === undefined) return;
    const forwarder = new SyslogForwarder({
      settings,
      field: 'api.audit.syslog',
      cursorFile: `${file}.sent`,
      follow: (after, signal, maxBytes) => followEvents(file, after ?? '', signal, maxBytes - headerBytes),
    });
    this.#running = { wanted: { settings, file }, forwarder, stop: new AbortController() };
    void forwarder.run(this.#running.stop.signal);
  }

  warnings(): readonly string[] {
    return this.#running?.forwarder.warnings() ?? [];
  }

  close(): void {
    this.#running?.stop.abort();
    this.#running = null;
  }
}

async function* followEvents(
  file: string,
  after: string,
  signal: AbortSignal,
  maxBytes: number,
): AsyncGenerator<JournalEntry> {
  for (let before = after; ;) {
    const { text, cursor, hasMore } = await readAuditAfter(file, before);
    const lines = text.split('\n').filter((line) => line !== '');
    for (const [index, line] of lines.entries())
      yield {
        MESSAGE: fitLine(line, maxBytes),
        // After a failure, the whole batch is sent again.
        __CURSOR: index === lines.length - 1 ? cursor : before,
        __REALTIME_TIMESTAMP: dateNow() * 1000,
        SYSLOG_FACILITY: auditFacility,
        SYSLOG_IDENTIFIER: 'trivet-audit',
      };
    before = cursor;
    if (!hasMore) await sleep(pollMilliseconds, null, { signal });
  }
}

function fitLine(line: string, maxBytes: number): string {
  try {
    const event = JSON.parse(line);
    const shortened = shortenEvent(event, maxBytes);
    return shortened === event ? line : JSON.stringify(shortened);
  } catch {
    // The line was torn by a power cut, or is a piece of an event with very large objects.
    return line;
  }
}
