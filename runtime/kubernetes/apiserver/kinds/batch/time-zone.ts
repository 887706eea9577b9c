/** Checks names of time zones. (https://data.iana.org/time-zones/theory.html#naming) Pure. */

const partPattern = /^[A-Za-z._0-9+][A-Za-z.\-_0-9+]{0,13}$/;

/** Returns a list with the error message; the list is empty if the name is valid. */
export function checkTimeZone(name: string): readonly string[] {
  if (name === '') return ['timeZone must be nil or non-empty string'];
  const parts = name.split('/');
  const isName = parts.every((part) => partPattern.test(part) && part !== '.' && part !== '..');
  if (!isName) return [`unknown time zone ${name}`];
  if (name.toLowerCase() === 'local') {
    return ['timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones'];
  }
  return isKnown(name) ? [] : [`unknown time zone ${name}`];
}

/**
 * Returns whether the time zone exists. The name is case-sensitive, because kube-apiserver reads a file with
 * this name. The case of an alias is not checked, because `Intl` returns only the canonical name.
 */
function isKnown(name: string): boolean {
  try {
    const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions();
    return timeZone === name || timeZone.toLowerCase() !== name.toLowerCase();
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
