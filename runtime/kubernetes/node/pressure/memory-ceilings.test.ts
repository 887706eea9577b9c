import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { readMachineState } from './machine-state.ts';
import { MemoryCeilings } from './memory-ceilings.ts';
import { planCeiling } from './plan-ceilings.ts';

const mebibyte = 1024 ** 2;
const groupOf = (uid: string) => `/kubepods/besteffort/pod${uid}`;

/** All amounts are in MiB. */
function fakeKernel() {
  const files = new Map<string, string>();
  return {
    files,
    read: (file: string) => files.get(file) ?? '',
    setAvailable: (amount: number) => files.set('/proc/meminfo', `MemAvailable:  ${amount * 1024} kB\n`),
    setUse: (group: string, held: number, cached = 0) => {
      files.set(`/sys/fs/cgroup${group}/memory.current`, `${(held + cached) * mebibyte}\n`);
      files.set(
        `/sys/fs/cgroup${group}/memory.stat`,
        `anon 0\ninactive_file 0\nactive_file ${cached * mebibyte}\n`,
      );
    },
  };
}

t.test('MemoryCeilings follow the available memory, and threaten only the largest pod', async (t) => {
  const { files, read, setAvailable, setUse } = fakeKernel();
  const uids = ['hog', 'web', 'critical', 'gone'];
  const pods: Pod[] = uids.map((uid) => ({
    metadata: { uid },
    spec: { containers: [{ name: 'main' }], priority: uid === 'critical' ? 2e9 : 0 },
  }));
  for (const uid of uids.slice(0, -1)) setUse(groupOf(uid), 2, 30);
  const limits = () =>
    uids.map((uid) => Number(read(`/sys/fs/cgroup${groupOf(uid)}/memory.max`)) / mebibyte || null);
  const clock = fakeClock();
  const counts = { writes: 0, alarms: 0 };
  const ceilings = new MemoryCeilings({
    pods: () => pods,
    ask: async (request) => {
      counts.writes += 1;
      if (request.operation === 'makeCgroup')
        files.set(`/sys/fs/cgroup${request.path}/memory.max`, request.settings?.['memory.max'] ?? '');
      return {};
    },
    read,
    clock,
    log: createLog(() => {}, 'info'),
    signal: new AbortController().signal,
  });
  setAvailable(528);
  await ceilings.limit(pods[0]!);
  t.same(limits(), [402, null, null, null], 'a new pod has its ceiling at once');
  void ceilings.run(() => (counts.alarms += 1));
  await clock.advance(100_000);
  t.same(counts, { writes: 2, alarms: 0 }, 'nothing is written at rest');
  setUse(groupOf('hog'), 402);
  setAvailable(127);
  await clock.advance(2_000);
  t.same(limits(), [418, 418, null, null]);
  t.equal(counts.alarms, 1);
  setUse(groupOf('hog'), 428);
  setAvailable(101);
  await clock.advance(2_000);
  t.equal(limits()[0], 433, 'slow growth ends just beyond the threshold for evictions');
  setAvailable(8_000);
  await clock.advance(2_000);
  t.same(limits(), [null, null, null, null]);
});

t.test('planCeiling stays between the request and the limit of a pod', async (t) => {
  const pod = { workingBytes: 0, requestedBytes: 3e8, ownLimitBytes: 4e8 };
  t.ok(planCeiling(pod, { freeBytes: -1e7, largestBytes: 0 }) > 3e8);
  t.equal(planCeiling(pod, { freeBytes: 1e9, largestBytes: 0 }), 4e8);
});

t.test('readMachineState counts cached files and freshly freed pages as available', async (t) => {
  const { files, read, setAvailable, setUse } = fakeKernel();
  setAvailable(80);
  files.set('/proc/zoneinfo', '    cpu: 0\n      count: 10240\n    cpu: 1\n      count:    256\n');
  files.set('/sys/fs/cgroup/kubepods/memory.max', String(500 * mebibyte));
  setUse('/kubepods', 100, 400);
  t.equal(readMachineState('.', read).availableMemoryBytes, 121 * mebibyte);
  setUse('/kubepods', 490, 10);
  t.equal(readMachineState('.', read).availableMemoryBytes, 10 * mebibyte);
});
