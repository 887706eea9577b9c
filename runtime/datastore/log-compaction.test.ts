import t from 'tap';
import { Network } from '../raft/testing/network.ts';
import type { LogIndex, SnapshotMeta } from '../raft/types.ts';
import type { LogStorage } from './log/log-storage.ts';
import { type CompactionBounds, LogCompaction } from './log-compaction.ts';

/**
 * A single-node leader that calls `LogCompaction` after it applies entries. `checkpoints` returns whether a
 * checkpoint succeeds.
 */
function makeLeader(bounds: CompactionBounds, checkpoints: () => boolean = () => true) {
  const network = new Network('a');
  network.elect('a');
  network.settle();
  const seen = { bases: [] as number[], checkpoints: 0 };
  const compact = async (base: SnapshotMeta): Promise<void> => void seen.bases.push(base.index);
  const checkpoint = async (): Promise<boolean> => {
    seen.checkpoints += 1;
    return checkpoints();
  };
  const compaction = new LogCompaction({
    raft: () => network.raft('a'),
    log: { compact } as unknown as LogStorage,
    checkpoint,
    bounds,
    onFailed: (error) => t.fail(String(error)),
  });
  const write = async (count: number, bytes: number): Promise<void> => {
    for (let number = 0; number < count; number++) {
      network.raft('a').propose(new Uint8Array(bytes));
      network.node('a').takeAll();
      network.settle();
      compaction.consider(network.node('a').appliedIndex as LogIndex);
      await compaction.settled();
    }
  };
  return { raft: network.raft('a'), write, seen };
}

t.test('LogCompaction limits the number of entries', async (t) => {
  const { raft, write, seen } = makeLeader({ keepEntries: 10, compactEvery: 20, keepBytes: 1e9 });
  await write(200, 10);
  const { lastIndex, firstIndex } = raft.status();
  t.ok(lastIndex - firstIndex <= 30, `the log has ${lastIndex - firstIndex} entries`);
  t.ok(seen.checkpoints <= 10, 'there are far fewer checkpoints than entries');
  t.same(
    seen.bases,
    [...seen.bases].sort((one, other) => one - other),
  );
});

t.test('LogCompaction limits the total size of the entries, whatever their number', async (t) => {
  const { raft, write, seen } = makeLeader({ keepEntries: 5_000, compactEvery: 10_000, keepBytes: 100_000 });
  await write(100, 10_000);
  t.ok(raft.status().logBytes <= 111_000, `the log has ${raft.status().logBytes} bytes`);
  t.ok(
    raft.status().logBytes >= 40_000,
    'the newest entries are kept for nodes that were offline for a short time',
  );
  t.ok(seen.checkpoints < 40, `there were ${seen.checkpoints} checkpoints`);
});

t.test('LogCompaction waits for more entries before it repeats an unsuccessful attempt', async (t) => {
  const bounds = { keepEntries: 5_000, compactEvery: 10_000, keepBytes: 100_000 };
  const { raft, write, seen } = makeLeader(bounds, () => false);
  await write(100, 10_000);
  t.same(seen.bases, []);
  t.equal(raft.status().firstIndex, 1);
  t.ok(seen.checkpoints > 10 && seen.checkpoints < 50, `there were ${seen.checkpoints} checkpoints`);
});
