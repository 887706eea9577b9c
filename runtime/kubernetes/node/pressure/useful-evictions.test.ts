import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { podUidLabel } from '../pods/labels.ts';
import type { MachineState } from './machine-state.ts';
import { PodEnds } from './pod-ends.ts';
import { relieveNode } from './relieve-node.ts';

const roomy = {
  availableMemoryBytes: 1e9,
  minMemoryBytes: 1e8,
  usedDisk: 0.5,
  freeInodes: 1,
  diskBytes: 1e9,
};
const directory = t.testdir();

/** Returns the sizes of the pods that are evicted in the given time, in megabytes. */
async function evictions(
  short: Partial<MachineState>,
  sizes: readonly number[],
  { endsWhileMeasuring = false, hasQuorum = true, seconds = 25, allPodsBytes = 0 } = {},
) {
  const clock = fakeClock();
  const evicted: number[] = [];
  let state = { ...roomy, ...short };
  const stats = sizes.map((size) => ({
    attributes: { labels: { [podUidLabel]: String(size) } },
    memory: { workingSetBytes: { value: size * 1e6 } },
    writableLayer: { usedBytes: { value: size * 1e6 } },
  }));
  const listContainerStats = async () => {
    if (endsWhileMeasuring) state = roomy;
    return { stats };
  };
  void relieveNode({
    engine: { listContainerStats } as unknown as CriClient,
    pods: () =>
      sizes
        .filter((size) => !hasQuorum || !evicted.includes(size))
        .map((size) => ({ metadata: { uid: String(size) }, spec: { containers: [] } })),
    directories: { pods: directory, logs: directory, kubelet: directory },
    ask: () => Promise.reject(new Error('there are no volumes')),
    volumeReader: { find: async () => null },
    read: (file) =>
      file.includes('kubepods/memory.')
        ? String(allPodsBytes)
        : (/pod(\d+)\/pids.current/.exec(file)?.[1] ?? ''),
    readState: () => state,
    tidyDisk: async () => {},
    podEnds: new PodEnds(clock),
    tell: () => {},
    onWarnings: () => {},
    onChange: (uid) => evicted.push(Number(uid)),
    clock,
    log: createLog(() => {}, 'info'),
    signal: new AbortController().signal,
  });
  await clock.advance(seconds * 1000);
  return evicted;
}

t.test('relieveNode evicts only pods whose end still helps', async (t) => {
  t.same(await evictions({ availableMemoryBytes: 0 }, [2, 300]), [300]);
  t.same(
    await evictions({ availableMemoryBytes: 0 }, [50], { endsWhileMeasuring: true }),
    [],
    'the culprit is gone',
  );
  t.same(await evictions({ usedDisk: 0.93 }, [50], { endsWhileMeasuring: true }), []);
  t.same(await evictions({ usedDisk: 0.93 }, [50, 500]), [500], 'the space needs time to become free');
  t.same(await evictions({ usedDisk: 1 }, [1, 20, 30]), [], 'something else fills the disk');
  t.same(await evictions({ freeInodes: 0 }, [0.1, 5]), [5]);
});

t.test('relieveNode goes on if the status of an evicted pod cannot be written', async (t) => {
  t.same(
    await evictions({ availableMemoryBytes: 0 }, [2, 200, 300], { hasQuorum: false, seconds: 90 }),
    [300, 200],
  );
});

t.test('relieveNode evicts pods that together take all processes', async (t) => {
  t.same(await evictions({ processes: { used: 990, max: 1000 } }, [3, 320, 330]), [330, 320]);
  t.same(await evictions({ processes: { used: 653, max: 1000 } }, [3, 320, 330]), []);
});

t.test('relieveNode waits for the memory that an ended pod still holds, but not for ever', async (t) => {
  t.same(await evictions({ availableMemoryBytes: 0 }, [50], { allPodsBytes: 450e6, seconds: 100 }), []);
  t.same(await evictions({ availableMemoryBytes: 0 }, [50], { allPodsBytes: 450e6, seconds: 150 }), [50]);
});
