import t from 'tap';
import { checkBySearch } from './check-by-search.ts';
import {
  type CompactedRange,
  checkFinalState,
  checkHistory,
  checkWatches,
  type Operation,
  type WatchEvent,
} from './history.ts';

let count = 0;

function write(value: string, revision: number | null, start: number, end: number): Operation {
  const outcome = revision === null ? 'unknown' : 'ok';
  return {
    process: `p${++count}`,
    operation: 'write',
    key: 'k',
    value,
    start,
    end,
    outcome,
    revision,
    storeRevision: revision,
  };
}

function read(
  value: string | null,
  revision: number,
  start: number,
  end: number,
  store = revision,
): Operation {
  return {
    process: `p${++count}`,
    operation: 'read',
    key: 'k',
    value,
    start,
    end,
    outcome: 'ok',
    revision,
    storeRevision: store,
  };
}

const good: [string, Operation[]][] = [
  [
    'reads and writes that do not overlap',
    [write('a', 1, 0, 1), read('a', 1, 2, 3), write('b', 2, 4, 5), read('b', 2, 6, 7)],
  ],
  [
    'a read during a write that returns the old value',
    [write('a', 1, 0, 1), write('b', 2, 2, 9), read('a', 1, 3, 4)],
  ],
  [
    'a read during a write that returns the new value',
    [write('a', 1, 0, 1), write('b', 2, 2, 9), read('b', 2, 3, 4)],
  ],
  ['two simultaneous writes in any order', [write('a', 2, 0, 9), write('b', 1, 0, 9), read('a', 2, 10, 11)]],
  ['an unanswered write that took effect', [write('a', null, 0, 5), read('a', 1, 20, 21)]],
  [
    'an unanswered write that took effect late',
    [write('a', null, 0, 5), write('b', 1, 6, 7), read('b', 1, 8, 9), read('a', 2, 10, 11)],
  ],
  ['a read that finds nothing before the first write', [read(null, 0, 0, 1), write('a', 1, 2, 3)]],
];

const bad: [string, RegExp, Operation[]][] = [
  [
    'a stale read',
    /has revision 1, but the /,
    [write('a', 1, 0, 1), write('b', 2, 2, 3), read('a', 1, 4, 5)],
  ],
  ['a lost write', /has revision 0, but the /, [write('a', 1, 0, 1), read(null, 0, 2, 3)]],
  [
    'two reads that disagree about the order',
    /has revision 1, but the /,
    [write('a', 1, 0, 99), write('b', 2, 0, 99), read('b', 2, 10, 11), read('a', 1, 12, 13)],
  ],
  [
    'a write that disappears after it was read',
    /has revision 1, but the /,
    [write('a', 1, 0, 1), write('b', null, 2, 3), read('b', 2, 4, 5), read('a', 1, 6, 7)],
  ],
  [
    'a write with a lower revision than an earlier one',
    /has revision 1, but the /,
    [write('a', 2, 0, 1), write('b', 1, 2, 3)],
  ],
  [
    'one revision for two writes',
    /revision 1 was also given to a/,
    [write('a', 1, 0, 9), write('b', 1, 0, 9)],
  ],
  ['a value that nobody wrote', /nobody wrote this value/, [read('x', 1, 0, 1)]],
  ['a value that is written only later', /written only later/, [read('a', 1, 0, 1), write('a', 1, 5, 6)]],
  [
    'a store revision that goes back',
    /store revision 3, but the /,
    [read(null, 0, 0, 1, 4), read(null, 0, 2, 3, 3)],
  ],
];

for (const [name, operations] of good) {
  t.test(`checkHistory accepts ${name}`, async (t) => {
    t.same(checkHistory(operations), []);
    t.equal(checkBySearch(operations), null, 'checkBySearch accepts the operations, too');
  });
}
for (const [name, pattern, operations] of bad) {
  t.test(`checkHistory finds ${name}`, async (t) => t.match(checkHistory(operations).join('; '), pattern));
}

t.test('checkBySearch finds a stale read, although it does not use revisions', async (t) => {
  const stale = [write('a', 1, 0, 1), write('b', 2, 2, 3), read('a', 1, 4, 5)];
  t.match(checkBySearch(stale), /the operations on k have no valid order/);
});

t.test(
  'checkFinalState finds acknowledged writes that are missing or overwritten by older ones',
  async (t) => {
    const operations = [write('a', 1, 0, 1), write('b', 2, 2, 3), write('c', null, 4, 5)];
    t.same(checkFinalState(operations, new Map([['k', { value: 'b', revision: 2 }]])), []);
    t.same(checkFinalState(operations, new Map([['k', { value: 'c', revision: 3 }]])), []);
    t.match(checkFinalState(operations, new Map([['k', { value: 'a', revision: 1 }]])), [
      /b to k .* has the older revision 1/,
    ]);
    t.equal(checkFinalState(operations, new Map()).length, 2);
  },
);

t.test('checkWatches finds missing, repeated, out-of-order and different events', async (t) => {
  const event = (revision: number, value = `v${revision}`): WatchEvent => ({ key: 'k', value, revision });
  const whole = [event(1), event(2), event(3)];
  const check = (
    other: WatchEvent[],
    operations: Operation[] = [],
    compacted: CompactedRange[] = [],
  ): string =>
    checkWatches(
      new Map([
        ['w1', whole],
        ['w2', other],
      ]),
      operations,
      new Map([['w2', compacted]]),
    ).join('; ');
  t.equal(check(whole, [write('v2', 2, 0, 1)]), '');
  t.match(check([event(1), event(3)]), /w2 did not see the revisions 2/);
  t.match(check([event(1), event(2)]), /w2 did not see the revisions 3/);
  t.equal(
    check([event(1), event(3)], [], [{ from: 2, through: 2 }]),
    '',
    'compacted revisions may be missing',
  );
  t.match(check([event(1), event(2), event(2), event(3)]), /w2 saw revision 2 of k twice/);
  t.match(check([event(1), event(3), event(2)]), /w2 saw revision 2 after 3/);
  t.match(check([event(1), event(2, 'x'), event(3)]), /saw revision 2 as k/);
  t.match(check(whole, [write('v9', 9, 0, 1)]), /acknowledged, but no watcher saw it/);
});

t.test(
  'checkWatches accepts several changes with one revision, but finds missing, out-of-order and repeated ones',
  async (t) => {
    const event = (key: string): WatchEvent => ({ key, value: `v-${key}`, revision: 1 });
    const check = (...streams: string[][]): string =>
      checkWatches(new Map(streams.map((keys, i) => [`w${i}`, keys.map(event)])), []).join('; ');
    t.equal(check(['a', 'b'], ['a', 'b']), '');
    t.match(check(['a', 'b'], ['a']), /saw revision 1 as/, 'one of the changes is missing');
    t.match(check(['a', 'b'], ['b', 'a']), /saw revision 1 as/, 'the changes are in another order');
    t.match(check(['a', 'b', 'a'], ['a', 'b']), /saw revision 1 of a twice/);
  },
);
