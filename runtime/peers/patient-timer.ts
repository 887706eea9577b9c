/**
 * A timeout that does not count time during which this thread was blocked or not scheduled. After such a
 * pause, timers fire before sockets are read. So a normal timer would report a timeout although the answer
 * has arrived.
 */
import { clearImmediate, clearTimeout, setImmediate, setTimeout } from '../base/host/time.ts';

/** The timeout is divided into this many parts. A pause, however long, counts as one part at most. */
const parts = 8;

/**
 * Calls `onTimeout` after the given time.
 * @returns a function that cancels the timer
 */
export function startPatientTimer(milliseconds: number, onTimeout: () => void): () => void {
  let left = parts;
  let timer: NodeJS.Timeout;
  let last: NodeJS.Immediate | undefined;
  const begin = (): void => {
    timer = setTimeout(() => {
      left -= 1;
      if (left > 0) begin();
      // Let the event loop first read the data that has already arrived: it may be the awaited answer.
      else last = setImmediate(onTimeout);
    }, milliseconds / parts);
  };
  begin();
  return () => {
    clearTimeout(timer);
    clearImmediate(last);
  };
}
