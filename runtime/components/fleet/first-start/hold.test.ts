import t from 'tap';
import { type BlankSite, planFirstStart } from './hold.ts';

const backupOf = (id: string) => ({ completeAt: 1, access: { id, copies: [], place: 0 } });
const [old, newer] = [backupOf('0a'), backupOf('0b')];
const replacement = { awaits: { backup: old, password: 'words' } };
const plan = (site: Partial<BlankSite>) =>
  planFirstStart({ key: {}, machine: 'oslo-1', hasBackups: false, bucket: null, waitedSeconds: 0, ...site });
const held = (backup: object | null) => ({ backup, order: null, problem: '' });

t.test('planFirstStart gives up on a silent bucket only without a sign of backups', async (t) => {
  const waitedSeconds = 1e6;
  t.equal(plan({}), 'wait');
  t.equal(plan({ waitedSeconds }), 'start');
  for (const sign of [{ hasBackups: true }, { key: { hasBackups: true } }, { key: replacement }])
    t.equal(plan({ ...sign, waitedSeconds }), 'wait');
});

t.test('planFirstStart holds a site whose report or folder shows a backup', async (t) => {
  t.equal(
    plan({ hasBackups: true, bucket: { backup: { completeAt: null }, hasRepository: false } }),
    'start',
  );
  t.same(plan({ bucket: { backup: old, hasRepository: false } }), held(old));
  t.same(plan({ bucket: { backup: null, hasRepository: true } }), held(null));
  t.same(
    plan({ key: { awaits: { backup: null } }, bucket: { backup: null, hasRepository: false } }),
    held(null),
  );
});

t.test(
  'planFirstStart obeys the order of a bundle only until the site has made another backup',
  async (t) => {
    const planWith = (backup: typeof old, hasRepository = false) =>
      plan({ key: replacement, bucket: { backup, hasRepository } });
    t.match(planWith(old), { order: { machine: 'oslo-1', id: '0a', password: 'words', isCarried: true } });
    t.same(planWith(newer), held(newer));
    t.same(planWith(old, true), held(old), 'also if the report was deleted');
  },
);
