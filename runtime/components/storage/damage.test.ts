import t from 'tap';
import type { Copy, Damage, VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { usableCopies } from './arbiter.ts';
import { explainDifferences, isComparisonDue, withComparison } from './comparison.ts';
import { damageOf, judgeDamage, withDamage } from './damage.ts';
import { healthOf } from './leader/health.ts';
import { planVolume } from './leader/plan-volume.ts';
import { planCopy } from './node/plan-copy.ts';
import { planAcceptance } from './plan-acceptance.ts';
import { gibibyte, sampleCopy, sampleMachine, sampleRecord } from './testing/samples.ts';

const { origin } = sampleRecord();
const pair = (state: Copy['state'], change: Partial<VolumeRecord> = {}) =>
  sampleRecord({ copies: [sampleCopy('a'), sampleCopy('b', { state })], ...change });
const damaged = (state: Damage['state'], record = pair('current')) => withDamage(record, { copy: 1, state });
const mirrored = { connection: 'Connected', disk: 'UpToDate', peerDisk: 'UpToDate' };
const alone = { connection: 'StandAlone', disk: 'UpToDate', peerDisk: 'Outdated' };

function stepsOf(node: string, record: VolumeRecord, device: object, change: object = {}) {
  const { id, problem } = record.copies.find((copy) => copy.node === node)!;
  const files = { id, origin, record, bytes: gibibyte };
  const seen = { node, record, origin, files, device, problem, percent: null, hasRightLink: true };
  return planCopy({ ...seen, wantedMilliseconds: 60_000, aloneMilliseconds: 0, ...change } as never);
}
const kindsOf = (...words: Parameters<typeof stepsOf>) => stepsOf(...words).map(({ kind }) => kind);
const accept = (record: VolumeRecord, node: string) =>
  planAcceptance({ record, origin, title: 'shop/data', node, online: ['a', 'b'] });

t.test('a copy is overwritten only if the other one was found intact', async (t) => {
  const judge = (own: string, other: string | null, peer: Copy['state'], hasOtherAllWrites = false) =>
    judgeDamage(pair(peer), 'a', { own, other, hasOtherAllWrites });
  t.strictSame(judge('root', '', 'current'), { copy: 1, state: 'overwrite' });
  t.equal(judge('root', 'root', 'current').state, 'repair');
  t.equal(judge('root', 'inode', 'current').state, 'bothDamaged');
  t.equal(judge('root', null, 'outdated').state, 'otherIsOlder');
  t.equal(judge('root', null, 'outdated', true).state, 'yield');
  t.equal(judge('root', null, 'partial', true).state, 'repair');
});

t.test('an error of the file system stops the pods, but not the device', async (t) => {
  const facts = { isMounted: true, needsRepair: true };
  t.strictSame(kindsOf('a', pair('current', { writer: 'a' }), { ...mirrored, isPrimary: true }, facts), [
    'stopPods',
  ]);
});

t.test('a repair begins only after the other copy was left', async (t) => {
  const record = damaged('repair', pair('current', { writer: 'a' }));
  t.strictSame(kindsOf('a', record, { ...mirrored, isPrimary: true }), ['disconnect']);
  t.strictSame(kindsOf('a', record, { ...alone, isPrimary: true, isFrozen: true }), []);
  t.strictSame(kindsOf('a', record, { ...alone, isPrimary: true }), ['repair']);
});

t.test('a damaged copy gives up its pods, and counts as outdated before it is overwritten', async (t) => {
  const record = damaged('overwrite', pair('current', { writer: 'a' }));
  t.strictSame(kindsOf('a', record, { ...mirrored, isPrimary: true }, { isMounted: true }), ['stopPods']);
  t.strictSame(kindsOf('a', record, { ...mirrored, isPrimary: true }), ['demote']);
  const [step] = stepsOf('a', record, mirrored);
  t.has(step, { kind: 'invalidate', record: { writer: null, copies: [{ state: 'outdated' }] } });
  const stored = (step as { record: VolumeRecord }).record;
  t.strictSame(kindsOf('b', stored, mirrored, { wantedMilliseconds: null }), [], 'it is not current again');
  t.equal(damageOf({ ...record, copies: pair('outdated').copies }), null, 'the only current copy stays');
});

t.test('while nothing shows which copy is right, nothing writes, connects or replaces', async (t) => {
  for (const record of [
    damaged('bothDamaged'),
    damaged('otherIsOlder', pair('outdated')),
    damaged('repairFailed', pair('outdated')),
  ]) {
    const { state } = record.damage!;
    t.strictSame(kindsOf('a', record, alone), [], state);
    t.strictSame(
      kindsOf('b', record, alone).filter((kind) => kind !== 'connect'),
      [],
      state,
    );
    t.strictSame(usableCopies(record), [], state);
    const machines = ['a', 'b', 'c'].map((name) => sampleMachine(name));
    const times = { stalledMilliseconds: () => 1e9, replaceAfterMilliseconds: 1 };
    const seen = { record, origin, machines, userNodes: [], requestedBytes: 0, ...times };
    t.equal(planVolume(seen), null, state);
    t.match(healthOf(seen, 'shop/data').sentence, 'trivet volumes accept shop/data --node a');
    t.has(
      accept(record, 'a').record,
      { damage: { copy: 1, state: 'salvage' }, retired: { node: 'b' } },
      state,
    );
  }
  const older = accept(damaged('otherIsOlder', pair('outdated')), 'b').record;
  t.has(older, { copies: [{ node: 'b', state: 'current' }], retired: { node: 'a' } });
  t.equal(older.damage, undefined);
});

t.test('a copy with all writes takes over from a damaged one, unless its disk has failed', async (t) => {
  const record = damaged('yield', pair('outdated'));
  const waiting = { ...alone, connection: 'WFConnection' };
  t.has(stepsOf('b', record, waiting), [{ record: { copies: [{ node: 'b' }], retired: { node: 'a' } } }]);
  t.strictSame(stepsOf('b', record, waiting, { hasFailed: true }), []);
});

t.test('differing copies are reported until one is chosen or replaced', async (t) => {
  const record = withComparison(pair('current', { writer: 'a' }), { differing: 3, endedAt: 0 });
  t.match(explainDifferences(record, 'shop/data'), /differ in 3 blocks.*accept shop\/data --node a$/);
  t.equal(explainDifferences({ ...record, copies: [sampleCopy('a'), sampleCopy('c')] }, 'shop/data'), '');
  t.strictSame(accept(record, 'a').record.damage, { copy: 2, state: 'overwrite' });
  t.match(accept(record, 'b').warnings.join(' '), 'The pods on a that use the volume are killed');
  t.throws(() => accept(record, 'c'), /c has no copy. Choose a or b/);
  t.throws(() => accept(pair('current'), 'a'), /nothing to accept/);
});

t.test('a comparison is due after 30 days, and after one with a wrong date', async (t) => {
  const day = 86_400_000;
  const isDue = (endedAt: number | null, now: number) =>
    isComparisonDue(withComparison(sampleRecord(), { endedAt }), 0, now * day);
  t.strictSame(
    [isDue(null, 29), isDue(null, 30), isDue(30 * day, 59), isDue(900 * day, 31)],
    [false, true, false, true],
  );
});
