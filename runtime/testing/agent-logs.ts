/** Agents catch errors and try again, so a test can pass over a fault that only their logs show. */
import { programmingError } from './tolerated-errors.ts';

export function requireCleanLogs(logs: readonly string[]): void {
  const text = logs.join('\n');
  const refusals = new Set(text.match(/the rights of the addon \S+ do not allow "[^"]+"/g));
  if (refusals.size > 0)
    throw new Error(`Extend rights.ts in the addon’s folder: ${[...refusals].join('; ')}`);
  const exception = text.split('\n').find((line) => programmingError.test(line));
  if (exception !== undefined) throw new Error(`An agent has logged an unexpected exception: ${exception}`);
}
