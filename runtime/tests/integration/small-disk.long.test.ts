/**
 * Simulates months on the smallest documented data partition, 128 MB. The log, the state and SQLite's
 * write-ahead log are real files on a real file system. Only the time is simulated.
 */
import { statfsSync } from 'node:fs';
import t, { type Test } from 'tap';
import { configSchema } from '../../config/schema.ts';
import { mountSmallDisk } from '../../datastore/testing/small-disk.ts';
import { openSoloStore, type SoloStore } from '../../datastore/testing/solo-store.ts';
import { steppedClock } from '../../datastore/testing/stepped-clock.ts';

t.setTimeout(7_200_000);

const text = new TextEncoder();
const minutesInADay = 24 * 60;
const { keepEntries, compactEvery, keepRevisions, historySeconds } = configSchema.shape.datastore.parse({});

interface Simulation {
  readonly days: number;
  /** Makes the writes that a cluster would make in the given minute of the simulation. */
  readonly minute: (store: SoloStore['store'], minute: number) => Promise<unknown>;
}

async function simulate(t: Test, { days, minute }: Simulation): Promise<void> {
  const disk = mountSmallDisk(t, 128);
  if (!('directory' in disk)) {
    t.pass(disk.reason, { skip: disk.reason });
    return;
  }
  const clock = steppedClock();
  const options = { keepEntries, compactEvery, keepRevisions, historySeconds, clock };
  const { store, replica } = await openSoloStore(t, disk.directory, options);
  const advance = async (milliseconds: number): Promise<void> => {
    clock.advance(milliseconds);
    // Let the callbacks of the timers run.
    await new Promise((resolve) => setImmediate(resolve));
  };
  while (replica.status().role !== 'leader') await advance(100);
  for (let passed = 0; passed < days * minutesInADay; passed += 1) {
    await minute(store, passed);
    await advance(60_000);
    if (passed % (30 * minutesInADay) === 0) await checkUsable(t, store, passed / minutesInADay);
  }
  await checkUsable(t, store, days);
  const { blocks, bavail, bsize } = statfsSync(disk.directory);
  t.ok(
    bavail > blocks / 3,
    `more than a third of the disk is free at the end: ${Math.round((bavail * bsize) / 1e6)} MB`,
  );
  t.comment(`${Math.round(disk.writtenBytes() / days / 1e6)} MB were written per day`);
}

/** Checks that storing, deleting and backups work, and that there is no alarm. */
async function checkUsable(t: Test, store: SoloStore['store'], day: number): Promise<void> {
  const key = text.encode('an application');
  await store.transact({ success: [{ operation: 'put', key, value: new Uint8Array(100_000) }] });
  const { results } = await store.transact({ success: [{ operation: 'delete', key }] });
  t.match(results, [{ deleted: 1 }], `day ${day}: the store has deleted the key that it stored`);
  let bytes = 0;
  await store.snapshot(async (piece) => {
    bytes += piece.length;
  });
  t.ok(bytes > 0, `day ${day}: the store has made a backup of ${bytes} bytes`);
  t.same((await store.status()).alarms, []);
}

const put = (store: SoloStore['store'], key: string, value: Uint8Array) =>
  store.transact({ success: [{ operation: 'put', key: text.encode(key), value }] });

t.test('the disk has enough space for a year of an idle cluster', async (t) => {
  // The writes of idle agents, as measured: one lease per minute for each node and for the controllers, and
  // each node's status every five minutes.
  const members = ['a', 'b', 'c'];
  await simulate(t as Test, {
    days: 365,
    minute: (store, minute) =>
      Promise.all([
        put(store, '/registry/leases/kube-system/kube-controller-manager', new Uint8Array(450).fill(minute)),
        ...members.map((name) =>
          put(store, `/registry/leases/kube-node-lease/${name}`, new Uint8Array(500).fill(minute)),
        ),
        ...(minute % 5 === 0
          ? members.map((name) => put(store, `/registry/minions/${name}`, new Uint8Array(3_000).fill(minute)))
          : []),
      ]),
  });
});

t.test('the disk has enough space for a month in which a status of 20 KB is written every 5 s', async (t) => {
  await simulate(t as Test, {
    days: 30,
    minute: async (store, minute) => {
      for (let second = 0; second < 60; second += 5)
        await put(store, '/registry/example.net/lamps/hall', new Uint8Array(20_000).fill(minute + second));
    },
  });
});
