import t from 'tap';
import { realDependencies } from './clock.ts';
import { type ReadableCopy, SnapshotReaders } from './snapshot-readers.ts';

const copy: ReadableCopy = {
  facts: { sizeBytes: 1, digest: '', index: 1, revision: 1 },
  read: async () => new Uint8Array(1),
  close: async () => {},
};

t.test('SnapshotReaders keeps a copy open while another reader closes neighbouring ids', async (t) => {
  const readers = new SnapshotReaders(async () => copy, realDependencies);
  t.teardown(() => readers.close());
  const [first, second] = [await readers.open(), await readers.open()];
  for (const id of [0, 1, 2, second.id - 1, second.id, second.id + 1]) await readers.end(id);
  t.equal((await readers.piece(first.id, 0)).length, 1);
  await t.rejects(readers.piece(second.id, 0), /is closed/);
});
