import t from 'tap';
import { findLeaseFault, type LeaseRecord } from './lease-life.ts';

const lease: LeaseRecord = { id: 7, seconds: 10, confirmedAt: 5_000, prolongedAt: 5_000, goneAt: null };
const tolerance = { clockError: 0.1, slackMilliseconds: 2_000 };

t.test('findLeaseFault accepts a lease that lived as long as granted', async (t) => {
  t.equal(findLeaseFault({ ...lease, goneAt: 15_500 }, 60_000, tolerance), null);
  t.equal(
    findLeaseFault(lease, 15_000, tolerance),
    null,
    'the lease may still exist, because its time has not passed',
  );
  t.equal(
    findLeaseFault({ ...lease, goneAt: 14_100 }, 60_000, tolerance),
    null,
    'a lease may end a little early, because a clock may be fast',
  );
  const again = { ...lease, prolongedAt: 40_000, goneAt: 51_000 };
  t.equal(
    findLeaseFault(again, 60_000, tolerance),
    null,
    'a lease may live longer if a later renewal or a new leader has restarted its countdown',
  );
});

t.test('findLeaseFault reports a lease that expired too early or not at all', async (t) => {
  t.match(findLeaseFault({ ...lease, goneAt: 9_000 }, 60_000, tolerance), /lease 7 of 10 s ended 4000 ms/);
  t.match(findLeaseFault(lease, 60_000, tolerance), /still lives 55000 ms/);
});
