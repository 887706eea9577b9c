import t from 'tap';
import { agreedTime, clockWarning, correctionOf, timeSince } from './agreed-time.ts';

const now = Date.UTC(2026, 0, 1);

t.test('agreedTime returns the median of the clocks', async (t) => {
  t.equal(agreedTime([now]), now);
  t.equal(agreedTime([now, 0]), now, 'agreedTime returns the later of two times');
  t.equal(agreedTime([0, now + 5, now]), now);
  t.equal(agreedTime([now, Date.UTC(2099), now + 5]), now + 5);
  t.equal(agreedTime([0, Date.UTC(2099), now]), now);
});

t.test('correctionOf returns the difference between the clocks, or 0 if it is under a minute', async (t) => {
  t.equal(correctionOf(now, now + 59_000), 0);
  t.equal(correctionOf(now, now - 59_000), 0);
  t.equal(correctionOf(now, 0), now);
  t.equal(correctionOf(now, now + 120_000), -120_000);
});

t.test('clockWarning says by how much a clock is wrong, and returns null for a correct clock', async (t) => {
  t.equal(clockWarning('n1', now, now + 1_000), null);
  t.match(
    clockWarning('n1', now, 0),
    /^n1: its clock is 20454 days behind that of most nodes\..*time server/,
  );
  t.match(clockWarning('n1', now, now + 300_000), /^n1: its clock is 5 minutes ahead of/);
});

t.test('timeSince keeps correcting a wrong clock while no leader answers', async (t) => {
  t.equal(timeSince({ agreed: now, own: 0 }, 3_600_000.4, 3_600_000), now + 3_600_000);
});
