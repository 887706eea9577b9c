import t from 'tap';
import { growthOf } from './growing-commands.ts';
import { encodeCommand } from './state-machine/command-codec.ts';
import type { CommandBody } from './state-machine/commands.ts';
import type { KeyValue, Operation } from './state-machine/model.ts';

const text = new TextEncoder();
const put = (key: string, size: number): Operation => ({
  operation: 'put',
  key: text.encode(key),
  value: new Uint8Array(size),
});
const view = {
  get: (key: Uint8Array): KeyValue | null =>
    Buffer.from(key).toString() === 'present'
      ? { key, value: new Uint8Array(5_000), createRevision: 1, modifyRevision: 1, version: 1, lease: 0 }
      : null,
};
const growth = (body: CommandBody) =>
  growthOf(encodeCommand({ session: 1, sequence: 1, acknowledged: 1, body }), view);
const transaction = (...success: Operation[]): CommandBody => ({
  kind: 'transaction',
  compare: [],
  success,
  failure: [],
});

t.test('growthOf returns "grows" for new or much larger values, and "keeps" for other writes', async (t) => {
  t.equal(growth(transaction(put('new', 1))), 'grows');
  t.equal(growth(transaction(put('present', 7_000))), 'grows');
  t.equal(
    growth(transaction(put('present', 5_100))),
    'keeps',
    'a slightly larger value does not count as growth, for example with a deletion timestamp',
  );
  t.equal(
    growth(transaction(put('\0own', 7_000))),
    'keeps',
    "the cluster's own records do not count as growth",
  );
  const nested = { operation: 'transaction' as const, compare: [], success: [put('new', 1)], failure: [] };
  t.equal(growth(transaction(put('present', 1), nested)), 'grows');
  t.equal(growth({ kind: 'grantLease', lease: 1, seconds: 5 }), 'keeps');
});

t.test('growthOf returns "frees" for commands that write no value', async (t) => {
  t.equal(growth(transaction({ operation: 'delete', key: text.encode('present') })), 'frees');
  t.equal(growth({ kind: 'compact', revision: 5 }), 'frees');
  t.equal(growth({ kind: 'disarm', alarm: 'noSpace' }), 'frees');
});
