import t from 'tap';
import {
  emptyTeam,
  isRevokedColleague,
  permanentOperators,
  type TeamRecord,
  teamOf,
} from '../../config/team.ts';
import { operatorFingerprint } from '../operator/operator-key.ts';
import { planExpiry, planTeam } from './plan-team.ts';
import type { TeamChange } from './protocol.ts';

const ada = { name: 'ada', key: 'YWRh' };
const bob = { name: 'bob', key: 'Ym9i' };
const lifetime = { seconds: 60, until: 5_000 };

function after(changes: readonly TeamChange[], configured = [ada]): TeamRecord {
  return changes.reduce(
    (record, change) => planTeam({ record, configured, own: [ada], clock: 100 }, change),
    emptyTeam,
  );
}

t.test('planTeam keeps a full operator whose key does not expire', async (t) => {
  const remove = { action: 'remove', name: 'ada' } as const;
  t.throws(() => after([{ action: 'add', ...bob, role: 'backup' }, remove]), /last full operator/);
  t.throws(() => after([{ action: 'add', ...bob, role: 'full', lifetime }, remove]), /last full operator/);
  t.throws(() => after([{ action: 'add', ...ada, role: 'read' }]), /last full operator/);
  t.throws(() => after([{ action: 'add', ...ada, role: 'full', lifetime }]), /last full operator/);
  t.same(
    permanentOperators(teamOf([ada], after([{ action: 'add', ...bob, role: 'full' }, remove, remove]))),
    [bob],
  );
});

t.test('planTeam removes all keys of a name, or one by its fingerprint', async (t) => {
  const configured = [ada, bob, { name: 'bob', key: 'Ym9iMg==' }];
  const left = (name: string) =>
    teamOf(configured, after([{ action: 'remove', name }], configured)).operators;
  t.equal(left('bob').length, 1);
  t.equal(left(operatorFingerprint(bob.key)).length, 2);
  t.throws(() => left('bo'), /no operator "bo"\. The operators are: ada, bob/);
});

t.test('planTeam gives each name one key', async (t) => {
  t.throws(() => after([{ action: 'add', name: 'ada', key: bob.key, role: 'read' }]), /another key/);
  t.throws(() => after([{ action: 'add', name: 'bob', key: ada.key, role: 'read' }]), /belongs to ada/);
});

t.test('planExpiry follows the earlier clock, also for a key of the image', async (t) => {
  const record = after([{ action: 'add', ...bob, role: 'read', lifetime }], [ada, bob]);
  t.equal(planExpiry(record, { date: 4_999, clock: 159 }), null);
  for (const now of [
    { date: 0, clock: 160 },
    { date: 5_000, clock: 0 },
  ])
    t.same(
      teamOf([ada, bob], planExpiry(record, now) ?? record).operators.map(({ name }) => name),
      ['ada'],
    );
});

t.test('teamOf gives no rights for a role of a later version', async (t) => {
  t.same(teamOf([ada], { ...emptyTeam, operators: [{ ...ada, role: 'auditor' }] }).operators, []);
});

t.test('isRevokedColleague accepts only the newest certificate of a known colleague', async (t) => {
  const team = teamOf(
    [],
    after([
      { action: 'revoke', name: 'a' },
      { action: 'grant', name: 'b', user: 'b:00000002' },
    ]),
  );
  const users = ['a:00000001', 'b:00000001', 'b:00000002', 'c:00000001', 'a'];
  t.same(
    users.filter((user) => isRevokedColleague(team, user)),
    ['a:00000001', 'b:00000001'],
  );
});

t.test('teamOf keeps the last operator if an update names only removed ones', async (t) => {
  const record = after([{ action: 'remove', name: 'bob', by: ada.key }], [ada, bob]);
  const eve = { name: 'eve', key: 'ZXZl' };
  t.same(
    [[bob], [bob, eve], []].map((image) => permanentOperators(teamOf(image, record))),
    [[ada], [eve], []],
  );
});

t.test('planTeam revokes what goes back to a removed operator, also through others', async (t) => {
  const keyOf = (name: string) => Buffer.from(name).toString('base64');
  const adds = (by: string, name: string) =>
    ({ action: 'add', name, key: keyOf(name), role: 'full', by: keyOf(by) }) as const;
  const grants = (by: string, name: string) =>
    ({ action: 'grant', name, user: `${name}:00000001`, by: keyOf(by) }) as const;
  const removes = (by: string, name: string, revokesIssued = false) =>
    ({ action: 'remove', name, by: keyOf(by), revokesIssued }) as const;
  const left = (changes: readonly TeamChange[]) => {
    const { operators, colleagues } = teamOf([ada], after(changes));
    return [...operators, ...colleagues.filter(({ user }) => user)].map(({ name }) => name).join(' ');
  };
  const history = [adds('ada', 'bob'), adds('bob', 'eve'), grants('eve', 'spare'), grants('ada', 'grace')];
  t.match(after(history), {
    operators: [{ issuedBy: 'ada' }, { issuedBy: 'bob' }],
    colleagues: [{ issuedBy: 'eve' }],
  });
  t.equal(left([...history, removes('ada', 'bob')]), 'ada eve spare grace');
  t.equal(left([...history, removes('ada', 'bob'), removes('ada', 'bob', true)]), 'ada grace');
  const disguise = [adds('eve', 'fay'), removes('fay', 'eve'), adds('fay', 'eve'), adds('bob', 'ada')];
  t.equal(
    left([...history, ...disguise, removes('ada', 'bob', true)]),
    'ada grace',
    'a circle hides nothing',
  );
  t.equal(left([...history, removes('eve', 'bob', true)]), 'ada eve spare grace', 'the caller keeps its own');
});
