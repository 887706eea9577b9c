import t from 'tap';
import { explainClosed } from './windows.ts';

const at = (text: string): number => Date.parse(text);
const isOpen = (windows: readonly string[], time: string, timeZone = 'UTC'): boolean =>
  explainClosed({ windows, timeZone }, at(time)) === null;

t.test('a window is open on its days, from its first to its last minute', async (t) => {
  // 2026-12-26 is a Saturday.
  const windows = ['sat,sun 02:00-05:00'];
  t.equal(isOpen(windows, '2026-12-26T01:59:59Z'), false);
  t.equal(isOpen(windows, '2026-12-26T02:00:00Z'), true);
  t.equal(isOpen(windows, '2026-12-27T04:59:59Z'), true);
  t.equal(isOpen(windows, '2026-12-27T05:00:00Z'), false);
  t.equal(isOpen(windows, '2026-12-28T03:00:00Z'), false);
  t.equal(isOpen(['mon-fri 02:00-05:00'], '2026-12-28T03:00:00Z'), true);
});

t.test('a window can end on the next day', async (t) => {
  t.equal(isOpen(['fri 22:00-04:00'], '2026-12-26T03:00:00Z'), true);
  t.equal(isOpen(['fri 22:00-04:00'], '2026-12-27T03:00:00Z'), false);
  t.equal(isOpen(['00:00-24:00'], '2026-12-27T13:00:00Z'), true, 'a window can cover the whole day');
});

t.test('a window follows the time zone, including daylight saving time', async (t) => {
  t.equal(isOpen(['02:00-03:00'], '2026-12-26T01:30:00Z', 'Europe/Berlin'), true);
  t.equal(isOpen(['02:00-03:00'], '2027-07-01T00:30:00Z', 'Europe/Berlin'), true);
  t.equal(isOpen(['02:00-03:00'], '2027-07-01T01:30:00Z', 'Europe/Berlin'), false);
  // In that night, the clocks jump from 02:00 to 03:00.
  t.equal(isOpen(['sun 02:00-05:00'], '2027-03-28T01:00:00Z', 'Europe/Berlin'), true, 'at 03:00');
  t.equal(isOpen(['22:00-06:00'], '2027-03-28T04:00:00Z', 'Europe/Berlin'), false, 'at 06:00');
});

t.test('no windows means any time is allowed, and an unset clock closes all windows', async (t) => {
  t.equal(isOpen([], '1970-01-01T00:00:00Z'), true);
  t.match(explainClosed({ windows: ['00:00-24:00'], timeZone: 'UTC' }, 0), /clocks .* are not set/);
});
