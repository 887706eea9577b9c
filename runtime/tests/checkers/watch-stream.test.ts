import t from 'tap';
import { findWatchFault, type SeenChange, type WatchRecord } from './watch-stream.ts';

const change = (revision: number, key = 'k', value = `v${revision}`): SeenChange => ({
  revision,
  key,
  type: 'put',
  value,
});
const history = [change(2), change(3, 'a'), change(3, 'b'), change(4), change(5)];

function record(changes: readonly SeenChange[], more: Partial<WatchRecord> = {}): WatchRecord {
  return { name: 'w', from: 1, changes, through: 5, compacted: [], ...more };
}

t.test('findWatchFault accepts a stream with all changes of its range, except compacted ones', async (t) => {
  t.equal(findWatchFault(record(history), history), null);
  t.equal(
    findWatchFault(record(history.slice(0, 3), { through: 3 }), history),
    null,
    'a watch that ended earlier need not report later changes',
  );
  t.equal(
    findWatchFault(record(history.slice(3), { from: 4 }), history),
    null,
    'a watch that began later need not report earlier changes',
  );
  const gap = [{ from: 2, through: 3 }];
  t.equal(
    findWatchFault(record(history.slice(3), { compacted: gap }), history),
    null,
    'compacted changes may be missing',
  );
  t.equal(
    findWatchFault(record(history, { compacted: gap }), history),
    null,
    'changes may have been reported before they were compacted',
  );
});

t.test(
  'findWatchFault reports gaps, repetitions, a wrong order, and changes that never happened',
  async (t) => {
    const faults: Record<string, SeenChange[]> = {
      'a change is missing': history.toSpliced(1, 1),
      'the last change is missing': history.slice(0, -1),
      'a change is reported twice': [...history.slice(0, 2), ...history.slice(1)],
      'two changes are in the wrong order': [history[0]!, history[2]!, history[1]!, ...history.slice(3)],
      'a change has another value': history.with(3, change(4, 'k', 'other')),
      'a put is reported as a deletion': history.with(3, { ...change(4), type: 'delete' }),
      'a change never happened': [...history, change(5, 'z')],
      'the watch has started again from the beginning': [...history, ...history],
    };
    for (const [name, changes] of Object.entries(faults))
      t.ok(findWatchFault(record(changes), history), name);
  },
);
