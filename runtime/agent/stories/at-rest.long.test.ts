/** Measures how much an idle cluster writes to its disks, because writes wear out flash cards. */
import path from 'node:path';
import t from 'tap';
import { mountSmallDisk, type SmallDisk } from '../../datastore/testing/small-disk.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(2_400_000);

const maxMegabytesPerDay = 100;
/**
 * The datastore saves its state every 15 minutes. The first save has all objects of a new cluster, so the
 * test measures the second save, and the minutes around it.
 */
const settleSeconds = 1_080;
const measuredSeconds = 900;
/** A file system of this size has blocks of 4 KiB, as on a device. Smaller ones have blocks of 1 KiB. */
const diskMebibytes = 1024;

const sleep = (seconds: number) => new Promise((resolve) => setTimeout(resolve, seconds * 1000));

t.test('an idle cluster writes less than 100 MB a day to the disk of each node', async (t) => {
  t.setTimeout(2_400_000);
  const disks: SmallDisk[] = [];
  for (let index = 0; index < 3; index += 1) {
    const disk = mountSmallDisk(t, diskMebibytes);
    if (!('directory' in disk)) {
      t.pass(disk.reason, { skip: disk.reason });
      return;
    }
    disks.push(disk);
  }
  const dataDirectoryOf = (index: number): string => path.join(disks[index]?.directory ?? '', 'data');
  const nodes = await makeNodes(t, {
    size: 3,
    api: true,
    moreOf: (index) => ({ dataDirectory: dataDirectoryOf(index) }),
  });
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  await until(
    'the cluster has enabled its optional features',
    async () => ((await nodes[0]?.status())?.features ?? []).length > 0,
  );
  await sleep(settleSeconds);
  const before = disks.map((disk) => disk.writtenBytes());
  const revision = (await nodes[0]?.status())?.revision ?? 0;
  await sleep(measuredSeconds);
  const days = measuredSeconds / 86_400;
  const written = disks.map((disk, index) => (disk.writtenBytes() - (before[index] ?? 0)) / 1e6 / days);
  t.comment(`${((await nodes[0]?.status())?.revision ?? 0) - revision} revisions in ${measuredSeconds} s`);
  for (const megabytes of written)
    t.ok(megabytes < maxMegabytesPerDay, `a node writes ${megabytes.toFixed(1)} MB a day`);
});
