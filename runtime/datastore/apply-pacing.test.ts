import t from 'tap';
import type { Entry, EntryKind } from '../raft/types.ts';
import { ApplyPacing } from './apply-pacing.ts';
import { steppedClock } from './testing/stepped-clock.ts';

const entries = (count: number, kind: EntryKind = 'command'): Entry[] =>
  Array.from({ length: count }, () => ({ kind }) as Entry);

/** A pacing that has just applied entries. */
function busyPacing() {
  const clock = steppedClock();
  const due: number[] = [];
  const began = clock.now();
  const pacing = new ApplyPacing(clock, () => due.push(clock.now() - began));
  pacing.applied();
  return { clock, due, pacing };
}

t.test('entries wait until 5 ms after the last batch, but not after a pause', async (t) => {
  const { clock, due, pacing } = busyPacing();
  clock.advance(2);
  t.equal(pacing.holdsBack(entries(1)), true);
  clock.advance(2);
  t.equal(pacing.holdsBack(entries(2)), true);
  clock.advance(1);
  t.same(due, [5]);
  t.equal(pacing.holdsBack(entries(2)), false);
});

t.test('a full batch, a new leader and a change of the members do not wait', async (t) => {
  const { pacing } = busyPacing();
  t.equal(pacing.holdsBack(entries(64)), false);
  t.equal(pacing.holdsBack([...entries(1), ...entries(1, 'empty')]), false);
  t.equal(pacing.holdsBack([...entries(1), ...entries(1, 'configuration')]), false);
});

t.test('entries that were applied early are not reported as due', async (t) => {
  const { clock, due, pacing } = busyPacing();
  pacing.holdsBack(entries(1));
  pacing.applied();
  clock.advance(100);
  t.same(due, []);
});
