/**
 * Finds the times at which a cron schedule is due, in a time zone. The server has checked the text. A local
 * time that does not exist, because the clock is set forward, is skipped. (github.com/robfig/cron v3) Pure.
 */

export interface Schedule {
  /**
   * The latest time after `fromMilliseconds` and not after `toMilliseconds`; null if five years have none.
   */
  readonly lastIn: (fromMilliseconds: number, toMilliseconds: number) => number | null;
  /** The next time after `ms`; null if there is none within five years. */
  readonly nextAfter: (ms: number) => number | null;
}

const minuteMilliseconds = 60_000;
const dayMilliseconds = 24 * 60 * minuteMilliseconds;
const maxDays = 5 * 366;
const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const descriptors: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
};

/** @param timeZone if null, the zone in the schedule's text is used, or UTC if the text has none */
export function readSchedule(text: string, timeZone: string | null): Schedule {
  const [, zone, rest] = /^(?:CRON_)?TZ=(\S+)\s+(.*)$/s.exec(text) ?? [null, 'UTC', text];
  const [, every] = /^@every (.*)$/s.exec(rest ?? '') ?? [];
  if (every !== undefined) return everyDuration(durationMilliseconds(every));
  const fields = (descriptors[rest ?? ''] ?? rest ?? '').trim().split(/\s+/);
  return fieldSchedule(fields, offsetsIn(timeZone ?? zone ?? 'UTC'));
}

/** A schedule with a fixed interval, counted from the time that the caller passes, such as the last run. */
function everyDuration(milliseconds: number): Schedule {
  const stepMilliseconds = Math.max(1_000, Math.floor(milliseconds / 1_000) * 1_000);
  return {
    lastIn: (fromMilliseconds, toMilliseconds) => {
      const steps = Math.floor((toMilliseconds - fromMilliseconds) / stepMilliseconds);
      return steps < 1 ? null : fromMilliseconds + steps * stepMilliseconds;
    },
    nextAfter: (ms) => ms + stepMilliseconds,
  };
}

const units: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1e3,
  m: 6e4,
  h: 3.6e6,
};

function durationMilliseconds(text: string): number {
  const parts = [...text.matchAll(/([\d.]+)(ns|us|µs|ms|s|m|h)/g)];
  return parts.reduce((sum, [, number, unit = '']) => sum + Number(number) * (units[unit] ?? 0), 0);
}

interface Field {
  readonly values: readonly number[];
  /** Whether the field is `*`, so it puts no condition on the day. */
  readonly isAny: boolean;
}

function fieldSchedule(fields: readonly string[], offsetAt: (ms: number) => number): Schedule {
  const [minute = '*', hour = '*', dayOfMonth = '*', month = '*', dayOfWeek = '*'] = fields;
  const minutes = readField(minute, 0, 59, []);
  const hours = readField(hour, 0, 23, []);
  const monthDays = readField(dayOfMonth, 1, 31, []);
  const yearMonths = readField(month, 1, 12, months);
  const weekDays = readField(dayOfWeek, 0, 6, days);
  const isDay = (localMilliseconds: number): boolean => {
    const date = new Date(localMilliseconds);
    if (!yearMonths.values.includes(date.getUTCMonth() + 1)) return false;
    const [inMonth, inWeek] = [
      monthDays.values.includes(date.getUTCDate()),
      weekDays.values.includes(date.getUTCDay()),
    ];
    // If both the day of the month and the day of the week are restricted, either one may match.
    return monthDays.isAny || weekDays.isAny ? inMonth && inWeek : inMonth || inWeek;
  };
  /** All times of a local day, in ascending order. */
  const timesOf = (dayStartMilliseconds: number): readonly number[] => {
    // Looking up an offset is slow, so do it for each time only around a change of the clocks.
    const before = offsetAt(dayStartMilliseconds - dayMilliseconds);
    const isSteady = before === offsetAt(dayStartMilliseconds + 2 * dayMilliseconds);
    return hours.values.flatMap((h) =>
      minutes.values.flatMap((m) => {
        const localMilliseconds = dayStartMilliseconds + (h * 60 + m) * minuteMilliseconds;
        if (isSteady) return [localMilliseconds - before];
        const ms = localMilliseconds - offsetAt(localMilliseconds - offsetAt(localMilliseconds));
        return ms + offsetAt(ms) === localMilliseconds ? [ms] : [];
      }),
    );
  };
  const dayOf = (ms: number): number => Math.floor((ms + offsetAt(ms)) / dayMilliseconds) * dayMilliseconds;
  return {
    lastIn: (fromMilliseconds, toMilliseconds) => {
      const first = dayOf(Math.max(fromMilliseconds, toMilliseconds - maxDays * dayMilliseconds));
      for (let day = dayOf(toMilliseconds); day >= first; day -= dayMilliseconds) {
        const last = isDay(day)
          ? timesOf(day).findLast((ms) => ms > fromMilliseconds && ms <= toMilliseconds)
          : undefined;
        if (last !== undefined) return last;
      }
      return null;
    },
    nextAfter: (afterMilliseconds) => {
      const first = dayOf(afterMilliseconds);
      for (let day = first; day < first + maxDays * dayMilliseconds; day += dayMilliseconds) {
        const next = isDay(day) ? timesOf(day).find((ms) => ms > afterMilliseconds) : undefined;
        if (next !== undefined) return next;
      }
      return null;
    },
  };
}

function readField(text: string, lowest: number, highest: number, names: readonly string[]): Field {
  const values = new Set<number>();
  let isAny = false;
  for (const range of text.split(',').filter((part) => part !== '')) {
    const [limits = '', step] = range.split('/');
    const [from = '', to] = limits.split('-');
    const isStar = from === '*' || from === '?';
    const number = (word: string): number =>
      names.includes(word.toLowerCase()) ? names.indexOf(word.toLowerCase()) + lowest : Number(word);
    const start = isStar ? lowest : number(from);
    const single = step === undefined ? start : highest;
    const end = isStar ? highest : to === undefined ? single : number(to);
    const size = Number(step ?? 1);
    isAny ||= isStar && size === 1;
    for (let value = start; value <= end; value += size) values.add(value);
  }
  return { values: [...values].sort((a, b) => a - b), isAny };
}

/** Returns a function for the difference between local time and UTC in milliseconds. */
export function offsetsIn(timeZone: string): (ms: number) => number {
  if (timeZone === 'UTC') return () => 0;
  const format = new Intl.DateTimeFormat('en', {
    timeZone,
    hourCycle: 'h23',
    year: 'numeric',
    month: 'numeric',
    day: 'numeric',
    hour: 'numeric',
    minute: 'numeric',
    second: 'numeric',
  });
  return (ms) => {
    const parts = new Map(format.formatToParts(ms).map(({ type, value }) => [type, Number(value)]));
    const at = (name: Intl.DateTimeFormatPartTypes): number => parts.get(name) ?? 0;
    const local = Date.UTC(at('year'), at('month') - 1, at('day'), at('hour'), at('minute'), at('second'));
    return local - Math.floor(ms / 1_000) * 1_000;
  };
}
