import t from 'tap';
import {
  apply,
  checkLinearizable,
  describeHistory,
  type Operation,
  type OperationAction,
} from './linearizability.ts';

/** Creates one operation. `returnedAt` is null if the outcome is unknown. */
function op(
  client: string,
  action: OperationAction,
  [invokedAt, returnedAt]: readonly [number, number | null],
  result: Operation['result'] = null,
  key = 'k',
): Operation {
  return { client, key, action, invokedAt, returnedAt, result };
}

const put = (value: string): OperationAction => ({ kind: 'put', value });
const get: OperationAction = { kind: 'get' };
const remove: OperationAction = { kind: 'delete' };
const swap = (expected: string | null, value: string): OperationAction => ({
  kind: 'compareAndSet',
  expected,
  value,
});

const good: Record<string, Operation[]> = {
  'an empty history': [],
  'a write, then a read': [op('a', put('1'), [1, 2]), op('b', get, [3, 4], '1')],
  'a read during a write returns the old value': [op('a', put('1'), [1, 4]), op('b', get, [2, 3], null)],
  'a read during a write returns the new value': [op('a', put('1'), [1, 4]), op('b', get, [2, 3], '1')],
  'two reads during a write return first the old value, then the new one': [
    op('a', put('1'), [1, 8]),
    op('b', get, [2, 3], null),
    op('c', get, [4, 5], '1'),
  ],
  'a write of unknown outcome takes effect much later': [
    op('a', put('1'), [1, null]),
    op('b', get, [2, 3], null),
    op('b', get, [8, 9], '1'),
  ],
  'a write of unknown outcome never takes effect': [op('a', put('1'), [1, null]), op('b', get, [8, 9], null)],
  'only one of two swaps from the same value succeeds': [
    op('a', put('0'), [1, 2]),
    op('b', swap('0', '1'), [3, 6], true),
    op('c', swap('0', '2'), [4, 5], false),
    op('c', get, [7, 8], '1'),
  ],
  'only one of two clients creates a key': [
    op('a', swap(null, '1'), [1, 4], true),
    op('b', swap(null, '2'), [2, 3], false),
  ],
  'a read after a deletion returns nothing': [
    op('a', put('1'), [1, 2]),
    op('a', remove, [3, 4], true),
    op('b', get, [5, 6], null),
  ],
  'a deletion finds no value': [op('a', remove, [1, 2], false)],
  'a write to one key does not affect another key': [
    op('a', put('1'), [1, 2], null, 'x'),
    op('a', get, [3, 4], null, 'y'),
  ],
};

const bad: Record<string, Operation[]> = {
  'a read returns an old value': [
    op('a', put('1'), [1, 2]),
    op('a', put('2'), [3, 4]),
    op('b', get, [5, 6], '1'),
  ],
  'a read returns a value that was never written': [op('a', put('1'), [1, 2]), op('b', get, [3, 4], '9')],
  'a confirmed write is lost': [op('a', put('1'), [1, 2]), op('b', get, [3, 4], null)],
  'lost update: two swaps from the same value succeed': [
    op('a', put('0'), [1, 2]),
    op('b', swap('0', '1'), [3, 6], true),
    op('c', swap('0', '2'), [4, 5], true),
  ],
  'split brain: two clients each read only their own writes': [
    op('a', put('1'), [1, 2]),
    op('b', put('2'), [3, 4]),
    op('a', get, [5, 6], '1'),
    op('b', get, [7, 8], '2'),
    op('a', get, [9, 10], '1'),
  ],
  'a read goes back in time': [
    op('a', put('1'), [1, 2]),
    op('a', put('2'), [3, 10]),
    op('b', get, [4, 5], '2'),
    op('c', get, [6, 7], '1'),
  ],
  'applied twice: a repeated write overwrites a later one': [
    op('a', put('1'), [1, 2]),
    op('b', put('2'), [3, 4]),
    op('c', get, [5, 6], '2'),
    op('c', get, [7, 8], '1'),
  ],
  'applied twice: two deletions find the same value': [
    op('a', put('1'), [1, 2]),
    op('a', remove, [3, 4], true),
    op('b', remove, [5, 6], true),
  ],
  'a swap fails although the expected value is there': [
    op('a', put('0'), [1, 2]),
    op('b', swap('0', '1'), [3, 4], false),
  ],
  'the value of a write of unknown outcome is read, and then disappears': [
    op('a', put('1'), [1, null]),
    op('b', get, [2, 3], '1'),
    op('b', get, [4, 5], null),
  ],
  'a value is read before its write has begun': [op('b', get, [1, 2], '1'), op('a', put('1'), [3, null])],
};

t.test('checkLinearizable accepts the histories that a correct store can produce', async (t) => {
  for (const [name, history] of Object.entries(good))
    t.equal(checkLinearizable(history).kind, 'linearizable', name);
});

t.test('checkLinearizable rejects the histories of broken stores, and names the key', async (t) => {
  for (const [name, history] of Object.entries(bad)) {
    t.has(checkLinearizable(history), { kind: 'violated', key: 'k' }, name);
    const elsewhere = [op('z', put('1'), [1, 2], null, 'other'), ...history];
    t.has(
      checkLinearizable(elsewhere),
      { kind: 'violated', key: 'k' },
      `${name}, with operations on another key`,
    );
  }
});

t.test('checkLinearizable agrees with a search through all orders, for small random histories', async (t) => {
  let state = 1;
  const random = (): number => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    return state / 2 ** 32;
  };
  const seen = { linearizable: 0, violated: 0 };
  for (let round = 0; round < 4_000; round++) {
    const history = randomHistory(random);
    const expected = someOrderFits(history, null) ? 'linearizable' : 'violated';
    seen[expected] += 1;
    const { kind } = checkLinearizable(history);
    if (kind !== expected) t.fail(`${kind} instead of ${expected}:\n${describeHistory(history)}`);
  }
  t.ok(seen.linearizable > 500 && seen.violated > 500, JSON.stringify(seen));
});

t.test('checkLinearizable decides a long history with many concurrent operations', async (t) => {
  const history: Operation[] = [];
  let value: string | null = null;
  for (let turn = 0; turn < 200; turn++) {
    const at = turn * 20;
    // Eight concurrent operations, which take effect one after the other, in the order of the clients.
    for (let client = 0; client < 8; client++) {
      const span = [at + client * 0.1, at + 10 + client] as const;
      if (client % 2 === 0) history.push(op(`c${client}`, get, span, value));
      else {
        value = `${turn}-${client}`;
        history.push(op(`c${client}`, put(value), span));
      }
    }
    if (turn % 100 === 0) history.push(op('lost', put(`lost-${turn}`), [at, null]));
  }
  t.equal(checkLinearizable(history).kind, 'linearizable');
  const last = history.findLastIndex(({ action }) => action.kind === 'get');
  const spoilt = history.with(last, { ...history[last]!, result: '0-1' });
  t.equal(checkLinearizable(spoilt).kind, 'violated');
});

function randomHistory(random: () => number): Operation[] {
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const size = 2 + Math.floor(random() * 4);
  return Array.from({ length: size }, (_, number) => {
    const invokedAt = Math.floor(random() * 10);
    const returnedAt = random() < 0.2 ? null : invokedAt + 1 + Math.floor(random() * 5);
    const values = ['1', '2', null] as const;
    const action = pick([put(pick(['1', '2'])), get, get, remove, swap(pick(values), pick(['1', '2']))]);
    const result = action.kind === 'put' ? null : action.kind === 'get' ? pick(values) : random() < 0.5;
    return op(`c${number}`, action, [invokedAt, returnedAt], result);
  });
}

/**
 * Tries every order of the operations that their times allow. An operation with an unknown outcome may be
 * left out.
 */
function someOrderFits(left: readonly Operation[], value: string | null): boolean {
  if (left.every(({ returnedAt }) => returnedAt === null)) return true;
  return left.some((next, index) => {
    const before = left.some((other) => other !== next && (other.returnedAt ?? Infinity) < next.invokedAt);
    if (before) return false;
    const after = apply(value, next);
    return after !== undefined && someOrderFits(left.toSpliced(index, 1), after);
  });
}
