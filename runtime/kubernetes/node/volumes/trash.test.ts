import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { HelperError } from '../../../base/helper.ts';
import { createLog } from '../../../base/logging/log.ts';
import { type Leftover, leftoverMark } from '../../controllers/volumes/copy-marks.ts';
import { askPlainHelper } from '../testing/plain-helper.ts';
import { makeRoom, trashBytes, trashKeeper } from './empty-trash.ts';
import { advanceTrashClock, eraseItem, listTrash, listUndecided, moveToTrash } from './trash.ts';
import { factsOf, type VolumeFacts } from './volume-labels.ts';

function stage(t: Test) {
  const pods = t.testdir({ claims: {} });
  const state = { milliseconds: 0, failing: '', code: 'EIO' };
  const ask: typeof askPlainHelper = (request) =>
    request.operation === state.failing
      ? Promise.reject(new HelperError(state.code, 'no'))
      : askPlainHelper(request);
  const context = { podsDirectory: pods, ask, log: createLog(() => {}) };
  const discard = (record: string, volume: VolumeFacts | null = null) => {
    mkdirSync(`${pods}/claims/${record}`);
    const decision = { reason: 'deleted', record } as const;
    return moveToTrash(context, {
      path: `${pods}/claims/${record}`,
      folder: 'claims',
      volume,
      decision,
    });
  };
  const left = () =>
    listTrash(pods)
      .map(({ decision }) => decision.record)
      .join();
  return { pods, state, context, discard, left, keep: trashKeeper(context, () => state.milliseconds) };
}

t.test('an item stays for its days of running time, whatever the dates say', async (t) => {
  const { pods, state, discard, left, keep } = stage(t);
  const item = (await discard('a'))!;
  writeFileSync(path.join(item.path, '../item.json'), JSON.stringify({ ...item, date: '1970-01-01' }));
  await keep(pods, 7);
  state.milliseconds += 1e12;
  await keep(pods, 7);
  advanceTrashClock(pods, 7 * 24 * 60 - 10);
  await discard('b');
  await keep(pods, 7);
  t.equal(left(), 'a,b', 'a jump counts as one step');
  state.milliseconds += 600_000;
  await keep(pods, 7);
  t.equal(left(), 'b');
  await keep(pods, 0);
  t.strictSame(readdirSync(`${pods}/trash`), ['minutes']);
});

t.test('makeRoom erases the oldest items, and no more than needed', async (t) => {
  const { pods, context, discard, left } = stage(t);
  for (const name of 'cab') await discard(name);
  await makeRoom(context, `${pods}/replicas/new`, () => trashBytes(pods, pods) > 2000);
  t.equal(left(), 'a,b');
});

t.test('leftovers of releases give way first, and do not pile up', async (t) => {
  const { pods, context, discard, left } = stage(t);
  const factsFor = (kind: Leftover, name: string, uid = 'own') =>
    factsOf({
      kind: 'PersistentVolume',
      apiVersion: 'v1',
      metadata: { name: 'pvc-1', annotations: leftoverMark(kind, 'own') },
      spec: { claimRef: { namespace: 'shop', name, uid } },
    });
  await discard('deleted', factsFor('copy', 'data', 'another'));
  await discard('unused', factsFor('copy', 'data-before'));
  await discard('log', factsFor('unserved', 'log'));
  for (const attempt of ['first', 'second']) await discard(attempt, factsFor('unserved', 'data'));
  t.equal(left(), 'deleted,log,second');
  await makeRoom(context, pods, () => trashBytes(pods, pods) > 1000);
  t.equal(left(), 'deleted');
});

t.test('an item without a readable decision is never erased', async (t) => {
  const { pods, discard, keep } = stage(t);
  const item = (await discard('a'))!;
  writeFileSync(path.join(item.path, '../item.json'), '{');
  await keep(pods, 0);
  t.strictSame(listUndecided(pods), [item.path]);
});

t.test('interrupted work leaves whole volumes or none', async (t) => {
  const { pods, state, context, discard, left, keep } = stage(t);
  state.failing = 'move';
  await t.rejects(discard('a'));
  state.failing = 'erase';
  await t.rejects(eraseItem(context, (await discard('b'))!));
  t.equal(left(), '');
  state.failing = '';
  await keep(pods, 7);
  t.strictSame([readdirSync(`${pods}/trash`), readdirSync(`${pods}/claims`)], [[], ['a']]);
});

t.test('deleting a volume frees a disk that is completely full', async (t) => {
  const { pods, state, discard } = stage(t);
  Object.assign(state, { failing: 'move', code: 'ENOSPC' });
  t.equal(await discard('a'), null);
  t.notOk(existsSync(`${pods}/claims/a`));
});
