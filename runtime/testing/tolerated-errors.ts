/** Decides which errors a wait may try again. A wait that tolerated all of them would hide rare faults. */
import { messageOf } from '../base/message-of.ts';

/** The messages that only a mistake in the code causes. Logs and answers mostly lack the error's class. */
export const programmingError =
  /\b(?:Reference|Assertion)Error\b|Cannot (?:read|set) properties of|Cannot destructure|is not (?:a function|a constructor|iterable)|before initialization|Maximum call stack/;

/** The server could not be reached, was too slow, or has asked for another try. It has refused nothing. */
export const noAnswer =
  /ECONN|EPIPE|\bEOF\b|connection (?:was |to .* was )?(?:refused|reset|closed|lost)|closed the connection|timed? ?out|deadline exceeded|not answer|(?:no \w+|nothing) answers|cannot be reached|unable to (?:connect|handle)|no leader|unavailable|too ?many ?requests|try again/i;

/**
 * @param tolerated the messages to tolerate. Default: those that describe a state, which may still change.
 * That excludes a wrong command line, and an exception that an agent or a command has reported.
 */
export function isTolerated(error: unknown, tolerated?: RegExp): boolean {
  const message = messageOf(error);
  if (tolerated !== undefined) return tolerated.test(message);
  if (error instanceof ReferenceError || /^trivet .* ended with 2: /.test(message)) return false;
  // The condition itself has read a field that does not exist yet.
  if (error instanceof TypeError && /^Cannot (?:read|destructure)|is not iterable/.test(message)) return true;
  return !programmingError.test(message);
}
