import path from 'node:path';
import t from 'tap';
import { prefixEnd } from './model.ts';
import { countValues, renewState, revisionLeap } from './renewal.ts';
import { openStateMachine } from './state-machine.ts';
import { applyAll, bytes, command, put, text, transaction } from './testing/machine.ts';

const configuration = { voters: [], outgoing: [], learners: [] };
const renewal = {
  ownPrefix: bytes('own/'),
  records: () => [{ key: bytes('own/new'), value: bytes('new') }],
  configuration,
};

function makeState(directory: string): string {
  const file = path.join(directory, 'state.db');
  const machine = openStateMachine(file);
  const writes = [
    put('a', 'sealed:1'),
    put('b', 'plain'),
    put('c', 'plain'),
    put('c', 'sealed:2'),
    put('d', 'sealed:3'),
    put('d', 'plain'),
    put('e', 'seal'),
    put('own/old', 'sealed:4'),
  ];
  applyAll(machine, ...writes.map((write) => transaction(write)));
  machine.close();
  return file;
}

function valuesOf(file: string): { values: Record<string, string>; revision: number } {
  const machine = openStateMachine(file);
  const items = machine.view.items({ key: bytes('a'), end: prefixEnd(bytes('z')) });
  const values = Object.fromEntries(items.map(({ key, value }) => [text(key), text(value)]));
  const revision = machine.view.number('revision');
  machine.close();
  return { values, revision };
}

t.test(
  "renewState replaces the cluster's own keys, and keeps all other keys if `worthless` is null",
  async (t) => {
    const whole = makeState(t.testdir());
    t.equal(countValues(whole, bytes('sealed:')), 3, 'values that were replaced are not counted');
    const newest = renewState(whole, { ...renewal, worthless: null });
    const all = { a: 'sealed:1', b: 'plain', c: 'sealed:2', d: 'plain', e: 'seal', 'own/new': 'new' };
    t.same(valuesOf(whole), { values: all, revision: newest });
    t.ok(newest > revisionLeap);
  },
);

t.test('renewState deletes the keys whose newest value starts with `worthless`', async (t) => {
  const file = makeState(t.testdir());
  renewState(file, { ...renewal, worthless: bytes('sealed:') });
  t.same(valuesOf(file).values, { b: 'plain', d: 'plain', e: 'seal', 'own/new': 'new' });
  t.equal(countValues(file, bytes('sealed:')), 0);
});

t.test('the end of an old lease does not delete a new key of the cluster', async (t) => {
  const file = path.join(t.testdir(), 'state.db');
  const before = openStateMachine(file);
  applyAll(before, command({ kind: 'grantLease', lease: 7, seconds: 60 }));
  applyAll(before, transaction(put('own/new', 'old', { lease: 7 })));
  const { granted } = before.view.lease(7)!;
  before.close();
  renewState(file, { ...renewal, worthless: null });
  const after = openStateMachine(file);
  t.ok(after.view.lease(7), 'the lease continues');
  applyAll(after, command({ kind: 'revokeLease', lease: 7, granted }));
  t.equal(text(after.view.get(bytes('own/new'))?.value ?? bytes('')), 'new');
  after.close();
});
