/** The value of the header `date`. It is formatted once a second, not for each answer. */
import { dateNow } from '../../../base/host/time.ts';

let lastSecond = 0;
let lastText = '';

export function httpDate(): string {
  const second = Math.floor(dateNow() / 1000);
  if (second !== lastSecond) {
    lastSecond = second;
    lastText = new Date(second * 1000).toUTCString();
  }
  return lastText;
}
