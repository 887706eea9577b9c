import path from 'node:path';
import Database from 'better-sqlite3';
import t from 'tap';
import type { Entry, LogIndex, Term } from '../../raft/types.ts';
import { empty } from '../../testing/empty.ts';
import { fc } from '../../testing/fast-check.ts';
import { encodeCommand } from './command-codec.ts';
import type { Command } from './commands.ts';
import { openStateMachine, StateMachine } from './state-machine.ts';
import { openForWriting } from './tables.ts';
import {
  applyAll,
  bytes,
  checksum,
  command,
  conditional,
  del,
  entriesFor,
  noConfiguration,
  put,
  text,
  transaction,
} from './testing/machine.ts';

const open = (): StateMachine => openStateMachine(':memory:');
const value = (machine: StateMachine, key: string): string | null => {
  const item = machine.view.get(bytes(key));
  return item && text(item.value);
};

t.test(
  'apply creates one revision for each transaction that changes something, and counts versions',
  async (t) => {
    const machine = open();
    const [first, second, third] = applyAll(
      machine,
      transaction(put('a', '1')),
      transaction(put('a', '2'), put('b', 'x')),
      transaction(del('missing')),
    );
    t.match(first, { kind: 'transaction', revision: 1, succeeded: true });
    t.match(second, { revision: 2 });
    t.match(third, { revision: 2, results: [{ operation: 'delete', deleted: 0 }] });
    t.match(machine.view.get(bytes('a')), { createRevision: 1, modifyRevision: 2, version: 2 });
  },
);

t.test(
  'apply applies a command only once, even if it was proposed twice, and returns the first result again',
  async (t) => {
    const machine = open();
    const twice = transaction(put('counter', '1'));
    const [first, other, again] = applyAll(machine, twice, transaction(put('other', 'x')), twice);
    t.same(again, first);
    t.match(other, { revision: 2 });
    t.equal(machine.view.get(bytes('counter'))?.version, 1);
  },
);

t.test(
  'apply returns the first result of a repeated command that changed nothing, and does not run it again',
  async (t) => {
    const machine = open();
    const create = conditional([{ target: 'version', key: bytes('a'), is: 1 }], [put('b', 'late')]);
    const [lost, , again] = applyAll(machine, create, transaction(put('a', '1')), create);
    t.match(lost, { succeeded: false });
    t.same(again, lost, 'the result is the first one, because the caller may have seen it');
    t.equal(value(machine, 'b'), null);
  },
);

t.test('apply refuses a command whose result was acknowledged, or whose session has expired', async (t) => {
  const machine = open();
  const body = transaction(put('a', '1')).body;
  const first: Command = { session: 1, sequence: 1, acknowledged: 1, body };
  const second: Command = { session: 1, sequence: 2, acknowledged: 2, body };
  const stranger: Command = { session: 2, sequence: 9, acknowledged: 5, body };
  const [, , late, unknown] = applyAll(machine, first, second, first, stranger);
  t.match(late, { kind: 'refused', code: 'sessionExpired' });
  t.match(unknown, { kind: 'refused', code: 'sessionExpired' });
  t.equal(machine.view.get(bytes('a'))?.version, 2);
});

t.test(
  'a session expires after a million entries without its commands, at the same entry on every replica',
  async (t) => {
    const results = [1, 1000].map((batch) => {
      const machine = open();
      const twice: Command = {
        session: 3,
        sequence: 1,
        acknowledged: 1,
        body: transaction(put('a', '1')).body,
      };
      applyAll(machine, twice);
      const ends = 1_010_000;
      const entry = (index: number, data: Uint8Array): Entry => ({
        index: index as LogIndex,
        term: 1 as Term,
        kind: 'command',
        data,
      });
      const tail = [ends - 1, ends, ends + 1].map((index) =>
        entry(index, encodeCommand({ ...twice, session: 4, sequence: index })),
      );
      for (let at = 0; at < tail.length; at += batch)
        machine.apply(tail.slice(at, at + batch), noConfiguration);
      const again = machine.apply([entry(ends + 2, encodeCommand(twice))], noConfiguration);
      return [machine.view.get(bytes('a'))?.version, [...again.values()]];
    });
    t.same(results[0], results[1]);
    t.equal(results[0]?.[0], 5, 'the command is applied again, because its session has expired');
  },
);

t.test('apply skips entries that were applied before, and refuses data that is not a command', async (t) => {
  const machine = open();
  const [entry] = entriesFor(machine, [transaction(put('a', '1'))]);
  t.equal(machine.apply([entry!], noConfiguration).size, 1);
  t.equal(machine.apply([entry!], noConfiguration).size, 0);
  const garbage: Entry = { index: 2 as LogIndex, term: 1 as Term, kind: 'command', data: bytes('garbage') };
  t.match(machine.apply([garbage], noConfiguration).get(2 as LogIndex), { kind: 'refused', code: 'invalid' });
  t.equal(machine.applied().index, 2);
});

t.test(
  'compact makes only earlier revisions unreadable, and refuses compacted and future revisions',
  async (t) => {
    const machine = open();
    applyAll(
      machine,
      transaction(put('a', '1')),
      transaction(put('a', '2')),
      transaction(del('a')),
      transaction(put('b', '1')),
    );
    const at = (revision: number) =>
      machine.view.page({ key: bytes('a'), revision, maxItems: 10, keysOnly: false });
    t.match(at(2), { kind: 'page', items: [{ modifyRevision: 2 }] });
    t.match(at(3), { kind: 'page', items: empty });
    t.match(at(9), { kind: 'future', revision: 4 });
    const [compacted, again, future] = applyAll(
      machine,
      command({ kind: 'compact', revision: 3 }),
      command({ kind: 'compact', revision: 3 }),
      command({ kind: 'compact', revision: 99 }),
    );
    t.match(compacted, { kind: 'done' });
    t.match(again, { kind: 'refused', code: 'compacted', at: 3 });
    t.match(future, { kind: 'refused', code: 'future', at: 4 });
    t.match(at(2), { kind: 'compacted', oldest: 3 });
    t.match(machine.view.changes(2, 100, false), { kind: 'compacted', oldest: 3 });
    while (machine.sweep(10));
    t.match(machine.view.changes(3, 1, false), {
      through: 3,
      changes: [{ modifyRevision: 3, type: 'delete' }],
    });
    t.match(machine.view.changes(4, 100, false), {
      through: 4,
      changes: [{ modifyRevision: 4, type: 'put' }],
    });
  },
);

t.test('page limits the size of a page in bytes, and items joins all pages', async (t) => {
  const machine = open();
  applyAll(machine, ...Array.from({ length: 10 }, (_, i) => transaction(put(`k${i}`, 'x'.repeat(200_000)))));
  const items = machine.view.items({ key: bytes('k'), end: bytes('l') });
  t.same(
    items.map(({ key }) => text(key)),
    Array.from({ length: 10 }, (_, i) => `k${i}`),
  );
  const page = machine.view.page({
    key: bytes('k'),
    end: bytes('l'),
    revision: 0,
    maxItems: 100,
    keysOnly: false,
  });
  t.ok(
    page.kind === 'page' && page.next !== null && page.items.length < 10,
    'the page is limited by its size in bytes',
  );
});

t.test('sweep removes unreadable history and does not change the checksum', async (t) => {
  const machine = open();
  for (let round = 0; round < 20; round += 1)
    applyAll(
      machine,
      transaction(put('a', `${round}`), put(`k${round % 5}`, 'x')),
      transaction(del(`k${(round + 2) % 5}`)),
    );
  applyAll(machine, command({ kind: 'compact', revision: 30 }));
  const before = checksum(machine);
  const readable = machine.view.items({ key: bytes('a'), end: bytes('z') }, { revision: 31 });
  let steps = 0;
  while (machine.sweep(3)) steps += 1;
  t.ok(steps > 5, 'sweep needs several steps');
  t.equal(checksum(machine), before);
  t.same(machine.view.items({ key: bytes('a'), end: bytes('z') }, { revision: 31 }), readable);
  t.equal(machine.view.number('sweptRevision'), 30);
});

t.test('serialize copies the applied entries, and close writes them to the file', async (t) => {
  const file = path.join(t.testdir({}), 'state.db');
  const first = openStateMachine(file);
  applyAll(first, transaction(put('a', '1')));
  t.ok(first.hasUncommitted);
  const copy = openStateMachine(first.serialize());
  t.equal(value(copy, 'a'), '1');
  applyAll(first, transaction(put('a', '2')));
  first.close();
  const second = openStateMachine(file);
  t.teardown(() => second.close());
  t.equal(value(second, 'a'), '2');
  t.same(second.applied(), { index: 2, term: 1 });
});

t.test(
  'apply rolls back to the last commit when the disk is full, and repeats the entries when there is space',
  async (t) => {
    const file = path.join(t.testdir({}), 'state.db');
    const writer = openForWriting(file);
    const machine = new StateMachine(writer, file);
    t.teardown(() => machine.close());
    applyAll(machine, transaction(put('kept', '1')));
    machine.commit();
    applyAll(machine, transaction(put('pending', '1')));
    const pages = Number(writer.pragma('page_count', { simple: true }));
    writer.pragma(`max_page_count = ${pages + 2}`);
    const large = entriesFor(machine, [transaction(put('large', 'x'.repeat(100_000)))]);
    t.throws(() => machine.apply(large, noConfiguration), { code: 'full' });
    t.equal(machine.applied().index, 1, 'the state is back at the last commit');
    t.equal(value(machine, 'pending'), null);
    t.throws(() => machine.apply(large, noConfiguration), { code: 'full' });
    writer.pragma('max_page_count = 1000000');
    t.match([...machine.apply(large, noConfiguration).values()], [{ kind: 'transaction', revision: 3 }]);
    t.equal(value(machine, 'pending'), '1');
    t.equal(machine.applied().index, 3);
  },
);

t.test('apply returns the results of entries whose commit failed because the disk was full', async (t) => {
  const writer = openForWriting(':memory:');
  // The second argument names the state in errors. The third argument (`writeAheadBytes`) is so small that
  // every call commits.
  const machine = new StateMachine(writer, 'test', 1);
  t.teardown(() => machine.close());
  const long = 'x'.repeat(5_000);
  applyAll(machine, transaction(put('a', '1')));
  const { exec } = writer;
  writer.exec = (statement) => {
    if (statement === 'COMMIT') throw new Database.SqliteError('database or disk is full', 'SQLITE_FULL');
    return exec.call(writer, statement);
  };
  // The result contains the previous value, so it is too large to be kept for a repeated command.
  const entries = entriesFor(machine, [
    transaction(put('a', long)),
    transaction(put('a', '2', { previous: true })),
  ]);
  t.throws(() => machine.apply(entries, noConfiguration), { code: 'full' });
  writer.exec = exec;
  const results = machine.apply(entries, noConfiguration);
  t.match(results.get(entries[1]!.index), { kind: 'transaction', revision: 3 });
});

t.test(
  'apply refuses used lease ids and unknown leases, and revokeLease deletes the keys that are still attached',
  async (t) => {
    const machine = open();
    const lease = 5;
    const results = applyAll(
      machine,
      command({ kind: 'grantLease', lease, seconds: 10 }),
      command({ kind: 'grantLease', lease, seconds: 10 }),
      transaction(put('a', '1', { lease }), put('b', '1', { lease })),
      transaction(put('b', '2')),
      transaction(put('c', '1', { lease: 99 })),
      command({ kind: 'revokeLease', lease, granted: 99 }),
    );
    t.match(results[1], { kind: 'refused', code: 'leaseExists' });
    t.match(results[4], { kind: 'refused', code: 'leaseNotFound' });
    t.match(results[5], { kind: 'refused', code: 'leaseNotFound' });
    t.same(
      machine.view.leaseKeys(lease).map(text),
      ['a'],
      'b is detached from the lease, because a later put had no lease',
    );
    const [revoked] = applyAll(machine, command({ kind: 'revokeLease', lease, granted: 1 }));
    t.match(revoked, { kind: 'done', revision: 3 });
    t.equal(value(machine, 'a'), null);
    t.equal(value(machine, 'b'), '2');
    t.same(machine.view.leases(), []);
  },
);

t.test('a space alarm refuses commands that need space until it is disarmed', async (t) => {
  const machine = open();
  const member = '0123456789abcdef';
  applyAll(machine, transaction(put('a', '1')), command({ kind: 'raiseAlarm', member, alarm: 'noSpace' }));
  const [refused, lease, deleted, , written] = applyAll(
    machine,
    transaction(put('b', '1')),
    command({ kind: 'grantLease', lease: 1, seconds: 1 }),
    transaction(del('a')),
    command({ kind: 'disarm', alarm: 'noSpace' }),
    transaction(put('b', '1')),
  );
  t.match(refused, { kind: 'refused', code: 'noSpace' });
  t.match(lease, { kind: 'refused', code: 'noSpace' });
  t.match(deleted, { kind: 'transaction', results: [{ deleted: 1 }] });
  t.match(written, { kind: 'transaction', succeeded: true });
});

t.test('openForWriting refuses a file of another version and a file that is not a database', async (t) => {
  const directory = t.testdir({
    'junk.db': 'this is not a database, and long enough to be looked at '.repeat(40),
  });
  const file = path.join(directory, 'state.db');
  const database = openForWriting(file);
  database.pragma('user_version = 99');
  database.close();
  t.throws(() => openForWriting(file), { code: 'version' });
  t.throws(() => openForWriting(path.join(directory, 'junk.db')), { code: 'corrupt' });
});

t.test(
  'the state equals a plain map at every revision, however the entries are batched and committed',
  async (t) => {
    const key = fc.constantFrom('a', 'b', 'c');
    const step = fc.oneof(
      fc.record({ kind: fc.constant('put' as const), key, value: fc.string({ maxLength: 3 }) }),
      fc.record({ kind: fc.constant('del' as const), key }),
    );
    const cuts = fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 20, maxLength: 20 });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 20 }), cuts, (steps, sizes) => {
        const commands = steps.map((each) =>
          transaction(each.kind === 'put' ? put(each.key, each.value) : del(each.key)),
        );
        const whole = open();
        const pieces = open();
        applyAll(whole, ...commands);
        for (let at = 0, i = 0; at < commands.length; i += 1) {
          const size = sizes[i % sizes.length]!;
          applyAll(pieces, ...commands.slice(at, at + size));
          if (size === 2) pieces.commit();
          at += size;
        }
        if (checksum(whole) !== checksum(pieces)) throw new Error('replicas differ');
        const model = new Map<string, string>();
        let revision = 0;
        for (const each of steps) {
          if (each.kind === 'del' && !model.has(each.key)) continue;
          if (each.kind === 'put') model.set(each.key, each.value);
          else model.delete(each.key);
          revision += 1;
          const items = whole.view.items({ key: bytes('a'), end: bytes('z') }, { revision });
          const found = items.map((item) => [text(item.key), text(item.value)]);
          if (JSON.stringify(found) !== JSON.stringify([...model].sort()))
            throw new Error(`revision ${revision} differs from the map`);
        }
        whole.close();
        pieces.close();
      }),
      { numRuns: 100 },
    );
    t.pass('all histories agreed');
  },
);
