/** Formats the results of starting images as a table for a terminal. Pure. */

export interface Outcome {
  readonly subject: string;
  /** How the image was started, and the condition to reach. */
  readonly way: string;
  /** The seconds from power-on until the condition was reached; null if it was not reached. */
  readonly seconds: number | null;
  /** How far the machine got, or why it failed. The table shows only the first line. */
  readonly remark: string;
}

export function formatTable(outcomes: readonly Outcome[]): string {
  const rows = outcomes.map(({ subject, way, seconds, remark }) => [
    subject,
    way,
    seconds === null ? 'FAILED' : `${Math.round(seconds)} s`,
    remark.split('\n')[0]!,
  ]);
  const widths = [0, 1, 2].map((column) => Math.max(...rows.map((row) => row[column]!.length)));
  const lines = rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  '));
  return lines.map((line) => `${line.trimEnd()}\n`).join('');
}
