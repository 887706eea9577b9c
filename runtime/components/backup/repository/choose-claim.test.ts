import t from 'tap';
import { timeOf } from '../../../base/clock.ts';
import { backupsIn, chooseBackup } from './catalog.ts';
import { backupsForNamespace, chooseForClaim } from './choose-claim.ts';
import { expiredBackups } from './plan-retention.ts';

/** Each word is the backup of one day: its cluster, and the UID of the claim. `!` marks a restored claim. */
function history(text: string) {
  const snapshots = text.split(' ').map((word, day) => {
    const [hostname = '', uid] = word.split(':');
    const claim = uid ? [`claim=shop/data:${uid}:2000000:${uid.endsWith('!')}`] : [];
    return {
      id: `day${day}`,
      hostname,
      tags: [`backup=${day + 1}`, `made=${timeOf(day * 86_400_000)}`, 'complete=true', ...claim],
    };
  });
  return backupsIn(snapshots);
}
const choose = (text: string) =>
  chooseForClaim(history(text), { claim: 'shop/data', id: '', clusterId: 'own' }).id;

t.test('a namespace comes from the newest own backup, or from the last one with its claims', async (t) => {
  const candidates = (text: string) => backupsForNamespace(history(text), 'shop', 'own').map(({ id }) => id);
  t.strictSame(candidates('own:a own:a rehearsal:b!'), ['day1']);
  t.strictSame(candidates('own:a own own'), ['day2', 'day0']);
  t.throws(() => candidates('own:a own:b'), /created anew.*--backup day0/);
});

t.test('a claim comes from the newest own backup that has it', async (t) => {
  t.equal(choose('own:a own:a own'), 'day1');
  t.equal(choose('own:a rehearsal:b!'), 'day0');
  t.equal(choose('own:a rehearsal:b! own:a'), 'day2');
  t.equal(choose('former:a'), 'day0');
  t.equal(choose('former:a own:b!'), 'day1');
});

t.test('the operator chooses if the claim was created anew, or if two sites write', async (t) => {
  t.throws(
    () => choose('own:a own:a own:b own:b'),
    /created anew.*--backup day1 \(1970-01-02.*2.0 MB.*--backup day3/,
  );
  t.throws(() => chooseBackup(history('own rehearsal'), '', 'site'), /--backup day1 .* or --backup day0/);
  t.equal(chooseBackup(history(`former${' own'.repeat(8)}`), '', 'site').id, 'day8');
});

t.test('the last backup of a former claim outlasts the retention by a month', async (t) => {
  const isKept = (days: number) => {
    const retention = { keepLast: 1, keepDaily: 0, keepWeekly: 0, keepMonthly: 0 };
    return !expiredBackups(history(`own:a${' own:b'.repeat(days)}`), 'own', retention).some(
      ({ id }) => id === 'day0',
    );
  };
  t.strictSame([1, 30, 31].map(isKept), [true, true, false]);
});
