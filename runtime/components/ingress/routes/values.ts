/** Checks the texts and numbers of users' objects. Each function returns the value, or throws. Pure. */

/** A part of a user's object cannot be served. */
export class RouteError extends Error {
  override readonly name = 'RouteError';
  /** The reason of the event or condition. */
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** Returns the error instead of throwing it, so that one invalid part leaves the others alone. */
export function attempt<Result>(read: () => Result): Result | RouteError {
  try {
    return read();
  } catch (error) {
    if (error instanceof RouteError) return error;
    // The user has applied the definitions of Gateway API, so their schemas may allow anything.
    if (error instanceof TypeError)
      return new RouteError(
        'UnsupportedValue',
        'a field has the wrong type; apply the official CRDs of Gateway API',
      );
    throw error;
  }
}

const maxCharacters = 4096;

export function refuse(field: string, value: unknown, expected: string): never {
  const shown = (JSON.stringify(value) ?? 'missing').slice(0, 100);
  throw new RouteError('UnsupportedValue', `${field} is ${shown}, but must be ${expected}`);
}

export function matching(pattern: RegExp, expected: string) {
  return (field: string, value: unknown): string => {
    if (typeof value !== 'string') return refuse(field, value, expected);
    if (value.length > maxCharacters) return refuse(field, value, `at most ${maxCharacters} characters long`);
    return pattern.test(value) ? value : refuse(field, value, expected);
  };
}

export const hostPattern = /^(\*\.)?[a-z0-9][a-z0-9.-]{0,252}$/;
export const readHost = matching(hostPattern, 'a host name in lower case');
export const readName = matching(/^\w[\w.~-]*$/, 'a name of letters, digits and _.~-');
export const readText = matching(/^[^\p{Cc}\p{Cs}]*$/u, 'a text without control characters');
const readRawPath = matching(/^\/[^\p{Cc}\p{Cs}?#\\]*$/u, 'a path that starts with / and has no ?, # or \\');

/** Returns the path as browsers send it. */
export function readPath(field: string, value: unknown): string {
  return readRawPath(field, value).replace(/[^!-~]+/g, encodeURIComponent);
}

/** HAProxy has the last word on the syntax. This check finds the usual mistakes, and names the field. */
export function readRegex(field: string, value: unknown): string {
  const text = readText(field, value);
  try {
    new RegExp(text.replaceAll('(?i)', '').replaceAll('(?P<', '(?<'));
  } catch {
    refuse(field, value, 'a regular expression');
  }
  return text;
}

export function readInteger(field: string, value: unknown, min: number, max: number): number {
  const isValid = typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
  return isValid ? value : refuse(field, value, `a whole number from ${min} to ${max}`);
}

export function readChoice<const Choice>(field: string, value: unknown, choices: readonly Choice[]): Choice {
  return choices.find((choice) => choice === value) ?? refuse(field, value, `one of: ${choices.join(', ')}`);
}

/** Refuses the fields of later versions of Gateway API, which must not be ignored silently. */
export function onlyFields(field: string, value: object, known: readonly string[]): void {
  const unknown = Object.keys(value).find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new RouteError('UnsupportedValue', `${field}.${unknown} is not supported; remove it`);
}

export function escapeRegex(text: string): string {
  return text.replace(/[^\w/]/g, '\\$&');
}

export const redirectCodes = [301, 302, 303, 307, 308] as const;

/** Settings are repeated for each host and path. An object that expands to more characters is refused. */
const maxExpandedCharacters = 4 * 2 ** 20;

export function checkExpansion(characters: number, what: string): void {
  if (characters > maxExpandedCharacters)
    throw new RouteError(
      'UnsupportedValue',
      `${what} need more than 4 MiB of configuration; name fewer of them`,
    );
}
