/**
 * The agent's log. Each of pino's records is printed as one plain line, because people read the same lines in
 * the journal and on the console.
 */
import pino from 'pino';
import { cut, redactAndCut } from './redact.ts';

export type Log = pino.Logger;

const levelNames: Record<number, string> = { 30: '', 40: 'warning: ', 50: 'error: ', 60: 'fatal: ' };
/** The message and each field are cut after this many characters, so that one cannot displace the others. */
const maxFieldCharacters = 3_000;

/**
 * Returns a logger that prints `trivet: [level:] message key=value …`. It removes the credentials that
 * `redact` recognises. Never pass other secrets to it.
 */
export function createLog(
  write: (line: string) => void,
  level = process.env.TRIVET_LOG_LEVEL ?? 'info',
): Log {
  return pino(
    // As JSON, an `Error` has no message, but may have fields with secrets.
    { base: null, level, timestamp: false, serializers: { error: describeError } },
    { write: (record: string) => write(formatRecord(record)) },
  );
}

/** Whether a line of this log is a warning or an error. */
export function isWarning(line: string): boolean {
  return /^trivet: (warning|error|fatal): /.test(line);
}

function describeError(error: unknown): unknown {
  return error instanceof Error ? error.message : error;
}

function formatRecord(record: string): string {
  const { level, msg, ...fields } = JSON.parse(record, redactText) as {
    level: number;
    msg?: string;
    [key: string]: unknown;
  };
  const details = Object.entries(fields)
    .filter(([, value]) => value !== null)
    .map(([key, value]) => ` ${key}=${formatValue(value)}`)
    .join('');
  // Further lines are indented, so that a quoted text cannot pass for a record.
  const text = `${msg ?? ''}${details}`.replace(/\p{Cc}/gu, (control) => (control === '\n' ? '\n  ' : ' '));
  return `trivet: ${levelNames[level] ?? 'debug: '}${text}\n`;
}

function redactText(_name: string, value: unknown): unknown {
  return typeof value === 'string' ? redactAndCut(value, maxFieldCharacters) : value;
}

function formatValue(value: unknown): string {
  const text = typeof value === 'string' ? value : cut(JSON.stringify(value), maxFieldCharacters);
  return /[\s"=\p{Cc}]/u.test(text) ? JSON.stringify(text) : text;
}
