/** Formats an entry of the journal as a syslog message (RFC 5424, section 6). Pure. */
import { StringDecoder } from 'node:string_decoder';
import type { JournalEntry } from './follow-journal.ts';

const daemonFacility = 3;
const infoSeverity = 6;
/** The journal gives all lines of the agent the same priority. Their level is in the text. */
const agentSeverities: Readonly<Record<string, number>> = { warning: 4, error: 3, fatal: 2 };

/** Returns one line without its end. A longer message is cut between two characters. */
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
