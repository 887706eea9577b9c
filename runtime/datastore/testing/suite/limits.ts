/** Requests that are too large or contain invalid numbers are refused, and the store continues to work. */
import type { Test } from 'tap';
import { maxKeyBytes, maxOperations, maxRequestBytes, type Operation } from '../../state-machine/model.ts';
import { bytes, codeOf, type Subject } from './subject.ts';

export function testLimits(t: Test, { store, key, all, put, get }: Subject): void {
  const padded = (length: number): Uint8Array => {
    const long = new Uint8Array(length).fill(0x78);
    long.set(key(''));
    return long;
  };
  const putOf = (at: Uint8Array, size: number): Operation => ({
    operation: 'put',
    key: at,
    value: new Uint8Array(size),
  });

  t.test('keys that are empty or too long are refused', async (t) => {
    t.equal(await codeOf(store.transact({ success: [putOf(padded(maxKeyBytes), 1)] })), 'no error');
    t.equal(await codeOf(store.transact({ success: [putOf(padded(maxKeyBytes + 1), 1)] })), 'invalid');
    t.equal(await codeOf(store.transact({ success: [putOf(bytes(''), 1)] })), 'invalid');
    t.equal(await codeOf(store.range({ key: bytes('') })), 'invalid');
    t.equal(await codeOf(store.range({ key: padded(maxKeyBytes + 1) })), 'invalid');
    t.equal(await codeOf(store.transact({ success: [{ operation: 'delete', key: bytes('') }] })), 'invalid');
    const compare = [{ key: bytes(''), target: 'version', is: 0 } as const];
    t.equal(await codeOf(store.transact({ compare, success: [] })), 'invalid');
  });

  t.test('requests that are too large are refused', async (t) => {
    const room = maxRequestBytes - 4_096;
    t.equal(await codeOf(store.transact({ success: [putOf(key('large'), room)] })), 'no error');
    t.equal((await get('large'))!.value.length, room);
    t.equal(
      await codeOf(store.transact({ success: [putOf(key('large'), maxRequestBytes + 1)] })),
      'tooLarge',
    );
    const many = Array.from({ length: 100 }, (_, at) => putOf(key(`part${at}`), 20_000));
    t.equal(await codeOf(store.transact({ success: many })), 'tooLarge');
    const compare = Array.from({ length: 100 }, (_, at) => ({
      key: key(`part${at}`),
      target: 'value' as const,
      is: new Uint8Array(20_000),
    }));
    t.equal(
      await codeOf(store.transact({ compare, success: [] })),
      'tooLarge',
      'comparisons count towards the size',
    );
    t.equal(await codeOf(store.transact({ success: [{ operation: 'delete', ...all }] })), 'no error');
  });

  t.test('transactions with too many operations or comparisons are refused', async (t) => {
    const puts = (count: number): Operation[] =>
      Array.from({ length: count }, (_, at) => putOf(key(`op${at}`), 1));
    t.equal(await codeOf(store.transact({ success: puts(maxOperations) })), 'no error');
    t.equal(await codeOf(store.transact({ success: puts(maxOperations + 1) })), 'invalid');
    t.equal(await codeOf(store.transact({ success: [], failure: puts(maxOperations + 1) })), 'invalid');
    const compare = Array.from(
      { length: maxOperations + 1 },
      () => ({ key: key('op'), target: 'version', is: 0 }) as const,
    );
    t.equal(await codeOf(store.transact({ compare, success: [] })), 'invalid');
    let deep: Operation = putOf(key('deep'), 1);
    for (let depth = 0; depth < 60; depth += 1) {
      deep = { operation: 'transaction', compare: [], success: [deep], failure: [] };
    }
    t.not(await codeOf(store.transact({ success: [deep, ...puts(maxOperations)] })), 'no error');
  });

  t.test('numbers out of range are refused', async (t) => {
    for (const number of [-1, 0.5, Number.NaN, Number.POSITIVE_INFINITY, Number.MAX_SAFE_INTEGER + 1]) {
      t.equal(await codeOf(store.range({ ...all, limit: number })), 'invalid', `limit ${number}`);
      t.equal(await codeOf(store.range({ ...all, revision: number })), 'invalid', `revision ${number}`);
      t.equal(
        await codeOf(store.range({ ...all, leastModifyRevision: number })),
        'invalid',
        `filter ${number}`,
      );
      t.equal(await codeOf(store.compact(number)), 'invalid', `compaction ${number}`);
      const put: Operation = { operation: 'put', key: key('n'), value: bytes(''), lease: number };
      t.equal(await codeOf(store.transact({ success: [put] })), 'invalid', `lease ${number}`);
    }
    const huge = await store.range({ ...all, limit: Number.MAX_SAFE_INTEGER });
    t.equal(huge.more, false);
  });

  t.test('the store still works after all refused requests', async (t) => {
    await put('fine', 'yes');
    t.ok(await get('fine'));
  });
}
