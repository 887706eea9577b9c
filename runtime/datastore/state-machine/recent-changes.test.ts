import t from 'tap';
import { seededRandom } from '../../raft/testing/seeded-random.ts';
import type { Operation } from './model.ts';
import { openStateMachine, type StateMachine } from './state-machine.ts';
import { applyAll, del, put, text, transaction } from './testing/machine.ts';

/** All changes from this revision on, in a form that is the same for `Buffer` and `Uint8Array`. */
function changesOf({ view }: StateMachine, first: number): unknown[] {
  const all: unknown[] = [];
  for (let from = first; from <= view.number('revision');) {
    const page = view.changes(from, 500, true);
    if (page.kind !== 'changes') throw new Error('nothing was compacted');
    for (const { key, value, previous, ...numbers } of page.changes)
      all.push([text(key), value.length, previous?.modifyRevision, numbers]);
    from = page.through + 1;
  }
  return all;
}

t.test('the changes in memory are the same as those in the database, whatever their size', async (t) => {
  const random = seededRandom(1);
  const below = (limit: number): number => Math.floor(random() * limit);
  const operation = (key: string): Operation => {
    const size = [0, 10, 10, 10, 10, 100_000, 300_000][below(7)] ?? 0;
    return below(4) === 0 ? del(key) : put(key, 'x'.repeat(size));
  };
  const machine = openStateMachine(':memory:');
  const many = Array.from({ length: 100 }, (_, index) => index);
  let fromMemory = 0;
  for (let round = 0; round < 60; round += 1) {
    const keys = new Set(Array.from({ length: 1 + below(3) }, () => `k${below(5)}`));
    applyAll(machine, transaction(...[...keys].map(operation)));
    if (round % 20 === 19) {
      for (const group of 'abc')
        applyAll(machine, transaction(...many.map((i) => put(`m${group}${i}`, 'v'))));
      applyAll(machine, transaction(del('m', 'n')));
    }
    const newest = machine.view.number('revision');
    const copy = openStateMachine(machine.serialize());
    for (const from of [newest, newest - 1, newest - 4].filter((revision) => revision > 1)) {
      if (machine.view.recent.between(from, newest) !== null) fromMemory += 1;
      t.same(changesOf(machine, from), changesOf(copy, from));
    }
    copy.close();
  }
  t.ok(fromMemory > 30, `${fromMemory} reads needed no query`);
});
