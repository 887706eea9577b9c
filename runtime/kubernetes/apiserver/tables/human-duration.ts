/** Formats durations for people, as in `5m30s` and `3d4h`. (k8s.io/apimachinery/pkg/util/duration) Pure. */

const minute = 60;
const hour = 60 * minute;
const day = 24 * hour;
const year = 365 * day;

/**
 * Durations of at least `from` seconds are shown in `unit`. The remainder is shown in `rest`, or left out if
 * `rest` is null.
 */
const steps: readonly (readonly [
  from: number,
  unit: readonly [number, string],
  rest: readonly [number, string] | null,
])[] = [
  [8 * year, [year, 'y'], null],
  [2 * year, [year, 'y'], [day, 'd']],
  [8 * day, [day, 'd'], null],
  [2 * day, [day, 'd'], [hour, 'h']],
  [8 * hour, [hour, 'h'], null],
  [3 * hour, [hour, 'h'], [minute, 'm']],
  [10 * minute, [minute, 'm'], null],
  [2 * minute, [minute, 'm'], [1, 's']],
];

/** @param milliseconds slightly negative values count as 0, because clocks can differ a little */
export function humanDuration(milliseconds: number): string {
  const seconds = Math.trunc(milliseconds / 1000);
  if (seconds < -1) return '<invalid>';
  if (seconds < 0) return '0s';
  const step = steps.find(([from]) => seconds >= from);
  if (step === undefined) return `${seconds}s`;
  const [, [unit, name], rest] = step;
  const whole = `${Math.floor(seconds / unit)}${name}`;
  const more = rest === null ? 0 : Math.floor((seconds % unit) / rest[0]);
  return more === 0 ? whole : `${whole}${more}${rest?.[1]}`;
}

/**
 * The time since an object's timestamp; `<unknown>` if the timestamp is missing or invalid.
 * @param nowMilliseconds milliseconds since 1970
 */
export function ageOf(timestamp: string, nowMilliseconds: number): string {
  const at = parseTimestamp(timestamp);
  return at === null ? '<unknown>' : humanDuration(nowMilliseconds - at);
}

/** Parses an RFC 3339 time in UTC. Returns milliseconds since 1970, or null if the text is not a time. */
export function parseTimestamp(text: string): number | null {
  const match = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(\.\d+)?Z$/.exec(text);
  if (match === null) return null;
  const [years, months, days, hours, minutes, seconds] = match.slice(1, 7).map(Number) as [
    ...[number, number, number, number, number, number],
  ];
  return Date.UTC(years, months - 1, days, hours, minutes, seconds) + Number(match[7] ?? 0) * 1000;
}
