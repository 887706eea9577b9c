/** Agents catch errors and try again, so a test can pass over a fault that only their logs show. */

/** The errors that only a mistake in the code causes. Most log lines have the message without its class. */
const programmingError =
  /^.*(?:\b(?:Reference|Assertion)Error\b|Cannot (?:read|set) properties of|Cannot destructure|is not (?:a function|a constructor|iterable)|before initialization|Maximum call stack).*$/gm;

export function requireCleanLogs(logs: readonly string[]): void {
  const text = logs.join('\n');
  const refusals = new Set(text.match(/the rights of the addon \S+ do not allow "[^"]+"/g));
  if (refusals.size > 0)
    throw new Error(`Extend rights.ts in the addon’s folder: ${[...refusals].join('; ')}`);
  const [exception] = text.match(programmingError) ?? [];
  if (exception !== undefined) throw new Error(`An agent has logged an unexpected exception: ${exception}`);
}
