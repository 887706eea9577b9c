import t from 'tap';
import type { Accepted } from '../own-objects.ts';
import { closedWindowOf } from './closed-window.ts';

const none = { windows: [], timeZone: 'UTC' };
const settings = { 'updates.windows': ['02:00-05:00'], 'updates.timeZone': 'Australia/Sydney' };
const accepted: Accepted = { revision: 9, labels: {}, readers: [], signingKey: '', settings };
const [noon, night] = [Date.parse('2027-01-12T02:30Z'), Date.parse('2027-01-12T16:00Z')];

t.test('closedWindowOf follows the windows and the time zone of the revision itself', async (t) => {
  t.match(closedWindowOf(accepted, none, noon), /02:00-05:00 \(Australia\/Sydney\)/);
  t.equal(closedWindowOf(accepted, none, night), null);
});

t.test('closedWindowOf opens no window by an unconfirmed clock', async (t) => {
  t.match(closedWindowOf(accepted, none, null), /has confirmed the time/);
  t.equal(closedWindowOf({ ...accepted, settings: {} }, none, null), null);
});

t.test('closedWindowOf frees only the release that was published with --now', async (t) => {
  const source = { revision: 9, urgent: 8 };
  t.equal(closedWindowOf({ ...accepted, source, lineage: { release: 7, runs: 7 } }, none, noon), null);
  t.not(closedWindowOf({ ...accepted, source, lineage: { release: 9, runs: 9 } }, none, noon), null);
});
