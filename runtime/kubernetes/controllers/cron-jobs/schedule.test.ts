import t from 'tap';
import { readSchedule } from './schedule.ts';

const at = (text: string): number => Date.parse(text);
const shown = (ms: number | null): string | null =>
  ms === null ? null : new Date(ms).toISOString().slice(0, 16);

t.test('readSchedule finds the next time', async (t) => {
  for (const [schedule, zone, after, next] of [
    ['*/15 * * * *', null, '2026-01-01T10:07Z', '2026-01-01T10:15'],
    ['0 2 * * *', null, '2026-01-01T02:00Z', '2026-01-02T02:00'],
    ['30 5/6 * * *', null, '2026-01-01T00:00Z', '2026-01-01T05:30'],
    ['0 0 29 feb *', null, '2026-03-01T00:00Z', '2028-02-29T00:00'],
    ['0 0 13 * fri', null, '2026-01-03T00:00Z', '2026-01-09T00:00'],
    ['0 0 */2 * mon', null, '2026-01-03T12:00Z', '2026-01-05T00:00'],
    ['0 0 30 2 *', null, '2026-01-01T00:00Z', null],
    ['@hourly', null, '2026-01-01T00:00Z', '2026-01-01T01:00'],
    ['@every 1h30m', null, '2026-01-01T00:00Z', '2026-01-01T01:30'],
    ['0 8 * * *', 'Europe/Berlin', '2026-07-01T00:00Z', '2026-07-01T06:00'],
    ['TZ=Asia/Kolkata 0 8 * * *', null, '2026-07-01T00:00Z', '2026-07-01T02:30'],
    // The clock is set forward from 2:00 to 3:00 on this day.
    ['30 2 * * *', 'Europe/Berlin', '2026-03-28T12:00Z', '2026-03-30T00:30'],
  ] as const)
    t.equal(shown(readSchedule(schedule, zone).nextAfter(at(after))), next, `${schedule} ${zone ?? ''}`);
});

t.test('readSchedule finds the last missed time', async (t) => {
  const nightly = readSchedule('0 2 * * *', null);
  t.equal(shown(nightly.lastIn(at('2025-01-01T00:00Z'), at('2026-01-01T01:00Z'))), '2025-12-31T02:00');
  t.equal(nightly.lastIn(at('2026-01-01T02:00Z'), at('2026-01-02T01:59Z')), null);
  t.equal(shown(nightly.lastIn(at('2026-01-01T02:00Z'), at('2026-01-02T02:00Z'))), '2026-01-02T02:00');
});
