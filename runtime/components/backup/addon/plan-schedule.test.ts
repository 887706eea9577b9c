import t from 'tap';
import { readSchedule } from '../../../kubernetes/controllers/cron-jobs/schedule.ts';
import { validateRepository } from './declaration.ts';
import { currentRecord, warningsOf, whyDue } from './plan-schedule.ts';

const daily = readSchedule('0 3 * * *', 'UTC');
const after = (hours: number) => Date.parse('2026-03-01T03:00:00Z') + hours * 3_600_000;
const fresh = currentRecord(null, 'cluster', 'bucket', after(0));
const good = { ...fresh, triedAt: after(0), completeAt: after(0) };

t.test('a backup is due at first, at its time, after an outage, and after a wrong clock', async (t) => {
  t.equal(whyDue(fresh, daily, after(0)), 'schedule');
  t.same(
    [-0.1, 23, 24, 500, -500].map((hours) => whyDue(good, daily, after(hours))),
    [null, null, 'schedule', 'schedule', 'schedule'],
  );
  t.equal(whyDue(currentRecord(good, 'restored', 'bucket', after(50)), daily, after(51)), null);
});

t.test('a failed backup is repeated a few times', async (t) => {
  t.same(
    [1, 2, 3, 5].map((failures) => whyDue({ ...good, failures }, daily, after(0.5))),
    ['retry', 'retry', null, null],
  );
});

t.test('status warns after two missed backups, whatever the schedule', async (t) => {
  t.same(warningsOf(good, daily, after(47)), []);
  for (const record of [good, fresh]) t.match(warningsOf(record, daily, after(49)), [/since 2026-03-01/]);
  t.same(warningsOf(good, readSchedule('@weekly', 'UTC'), after(200)), []);
  t.match(warningsOf(good, readSchedule('0 0 30 2 *', 'UTC'), after(1)), [/no date/]);
});

t.test('a repository is a bucket or a directory of a node', async (t) => {
  for (const text of ['s3:https://a.test/b', 's3:http://[::1]:9000/b/c/', 'n1:/mnt/usb'])
    t.equal(validateRepository(text), null);
  for (const text of [
    's3://minio.test/bucket',
    'https://a.test/b',
    's3:https://a.test',
    '/mnt',
    'n1:/a/../b',
    'sftp:a:/b',
    'n1:upload/x',
    's3:https://id:key@a.test/b',
  ])
    t.match(validateRepository(text), /^must/, text);
});
