import t from 'tap';
import { readSchedule } from '../../../kubernetes/controllers/cron-jobs/schedule.ts';
import { findOccupation } from './plan-ownership.ts';

const nightly = readSchedule('0 3 * * *', 'UTC');
const at = (time: string) => `2030-01-${time}:00Z`;
/** The site was restored on the 10th, at noon. Each writer is `CLUSTER DAYTHOUR:MINUTE`. */
function decide(now: string, ...writers: string[]) {
  const snapshots = writers.map((one) => ({
    id: one,
    hostname: one.split(' ')[0]!,
    time: at(one.split(' ')[1]!),
  }));
  const claimant = { ids: ['own', 'recovered'], since: Date.parse(at('10T12:00')) };
  return findOccupation(snapshots, claimant, nightly, Date.parse(at(now)));
}

t.test('a restored site begins to write when the original has missed a backup', async (t) => {
  t.has(decide('10T12:05', 'original 10T03:00'), { isProven: false });
  t.has(decide('11T03:00', 'original 10T03:00'), { isProven: false }, 'both are due at the same time');
  t.equal(decide('11T06:00', 'original 10T03:00'), null);
  t.equal(decide('10T12:05', 'original 08T03:00'), null, 'the site was lost days ago');
});

t.test('a rehearsal never begins to write, also if the original fails later', async (t) => {
  for (const now of ['11T06:00', '20T06:00'])
    t.has(decide(now, 'original 10T03:00', 'original 11T03:01'), { isProven: true });
});

t.test('a cluster keeps its own repository, also after a recovery', async (t) => {
  t.equal(decide('10T12:05'), null);
  t.equal(decide('11T04:00', 'own 10T13:00', 'other 11T03:00'), null);
  t.equal(decide('10T12:05', 'recovered 10T03:00'), null);
});
