/**
 * Windows: the times at which machines may restart for an update and releases may begin, such as
 * `sat,sun 02:00-05:00`. A window that names no days is open every day. Pure.
 */
import { offsetsIn, readSchedule } from '../kubernetes/controllers/cron-jobs/schedule.ts';

const minuteMilliseconds = 60_000;
const dayMinutes = 24 * 60;
/**
 * This version of Trivet did not exist before this date. So a clock that shows an earlier time was never set.
 */
const earliestMilliseconds = Date.UTC(2026, 11, 1);

export interface Windows {
  readonly windows: readonly string[];
  readonly timeZone: string;
}

export function isClockSet(nowMilliseconds: number): boolean {
  return nowMilliseconds >= earliestMilliseconds;
}

/** Returns why no window is open now, as a sentence. Returns null if one is open, or if there are none. */
export function explainClosed({ windows, timeZone }: Windows, nowMilliseconds: number): string | null {
  if (windows.length === 0) return null;
  if (!isClockSet(nowMilliseconds))
    return 'No window for updates is open, because the clocks of the machines are not set: they need a time server.';
  if (windows.some((text) => isOpen(text, timeZone, nowMilliseconds))) return null;
  return `The update waits for the next window: ${windows.join('; ')} (${timeZone}).`;
}

function isOpen(text: string, timeZone: string, nowMilliseconds: number): boolean {
  const [, days = '*', fromHour, fromMinute, toHour, toMinute] =
    /^(?:([a-z,-]+) )?(\d\d):(\d\d)-(\d\d):(\d\d)$/.exec(text) ?? [];
  const from = Number(fromHour) * 60 + Number(fromMinute);
  const to = Number(toHour) * 60 + Number(toMinute);
  // A window such as 22:00-04:00 ends on the next day.
  const minutes = (to - from + dayMinutes) % dayMinutes || dayMinutes;
  const schedule = readSchedule(`${Number(fromMinute)} ${Number(fromHour)} * * ${days}`, 'UTC');
  // Both ends are local times. A schedule in the zone would skip a start that a clock change leaves out.
  const local = nowMilliseconds + offsetsIn(timeZone)(nowMilliseconds);
  return schedule.lastIn(local - minutes * minuteMilliseconds, local) !== null;
}
