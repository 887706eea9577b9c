import { statSync } from 'node:fs';
import path from 'node:path';
import { MessageChannel, type Worker } from 'node:worker_threads';
import t from 'tap';
import { planDiskBudget } from './disk-budget.ts';
import { openForWriting } from './state-machine/tables.ts';
import { runStorageThread, StorageThread } from './storage-thread.ts';
import { openSoloStore } from './testing/solo-store.ts';
import { measureWriteAhead } from './write-ahead.ts';

const text = new TextEncoder();

t.test("the state's write-ahead log stays short under continuous writes", async (t) => {
  const directory = t.testdir();
  // Compactions of the Raft log make checkpoints too. Set the limits so high that the log is not compacted in
  // this test.
  const budget = { ...planDiskBudget(128 * 1024 * 1024), logBytes: 2 ** 30 };
  const { store } = await openSoloStore(t, directory, { budget, compactEvery: 10_000 });
  const value = text.encode('x'.repeat(20_000));
  const file = path.join(directory, 'state.db');
  const writtenBytes = 12 * budget.writeAheadBytes;
  let longest = 0;
  const writer = async (name: string): Promise<void> => {
    for (let written = 0; written < writtenBytes / 4; written += value.length) {
      await store.transact({ success: [{ operation: 'put', key: text.encode(name), value }] });
      longest = Math.max(longest, statSync(`${file}-wal`).size);
    }
  };
  await Promise.all(['a', 'b', 'c', 'd'].map(writer));
  t.ok(longest < 4 * budget.writeAheadBytes, `${longest} bytes at most`);
  t.ok(measureWriteAhead(file).bytes <= longest);
});

t.test('a checkpoint does not wait for a transaction that stays open', async (t) => {
  const file = path.join(t.testdir(), 'state.db');
  const writer = openForWriting(file);
  writer.exec("INSERT INTO current (key, id, createRevision, version, lease) VALUES ('a', 1, 1, 1, 0)");
  writer.exec('BEGIN IMMEDIATE');
  writer.exec("INSERT INTO current (key, id, createRevision, version, lease) VALUES ('b', 2, 2, 1, 0)");
  t.ok(measureWriteAhead(file).pendingBytes > 0);
  const { port1, port2 } = new MessageChannel();
  runStorageThread(port2);
  t.teardown(() => port1.close());
  const worker = Object.assign(port1, { terminate: async () => 0 }) as unknown as Worker;
  const thread = new StorageThread(() => worker);
  t.equal(await thread.run('checkpoint', file), true);
  t.equal(measureWriteAhead(file).pendingBytes, 0);
  await thread.close();
  writer.exec('COMMIT');
  writer.close();
});

t.test("measureWriteAhead returns zero if the state's file does not exist yet", async (t) => {
  t.same(measureWriteAhead(path.join(t.testdir(), 'state.db')), { bytes: 0, pendingBytes: 0 });
});

t.test('measureWriteAhead returns zero for a file that SQLite cannot read', async (t) => {
  const directory = t.testdir({ 'state.db': 'not a database'.repeat(100) });
  t.same(measureWriteAhead(path.join(directory, 'state.db')), { bytes: 0, pendingBytes: 0 });
});
