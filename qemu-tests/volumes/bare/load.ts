/** Runs in a bare machine: writes to a new FILE and to `large` beside it, and prints the speeds as JSON. */
import { fdatasyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import path from 'node:path';

const large = openSync(path.join(process.argv[2] ?? '', '../large'), 'r+');
const file = openSync(process.argv[2] ?? '', 'wx');
const [block, blocks, syncedWrites] = [Buffer.alloc(2 ** 20, 1), 64, 150];

function perSecond(count: number, write: (index: number) => void, written = file): number {
  const began = performance.now();
  for (let index = 0; index < count; index += 1) write(index);
  fdatasyncSync(written);
  return (1000 * count) / (performance.now() - began);
}

const sequential = () =>
  perSecond(blocks, (index) => writeSync(file, block, 0, block.length, index * block.length));
const writePage = (position: number) => writeSync(file, block, 0, 4096, position);
const synced = (start: number) =>
  perSecond(syncedWrites, (index) => {
    writePage(start + 4096 * index);
    fdatasyncSync(file);
  });

/** Adds up both disks. (Documentation/block/stat.rst) */
const countFlushes = () =>
  ['ubda', 'ubdb']
    .map((disk) => Number(readFileSync(`/sys/block/${disk}/stat`, 'utf8').trim().split(/ +/)[15]))
    .reduce((sum, count) => sum + count);

function appends(): Record<string, number> {
  const before = countFlushes();
  return {
    'synced 4 KiB appends per second': synced(blocks * block.length),
    'flushes for 100 of these': (100 * (countFlushes() - before)) / syncedWrites,
  };
}

process.stdout.write(
  JSON.stringify({
    'sequential first writes, MiB/s': sequential(),
    'sequential overwrites, MiB/s': sequential(),
    'synced 4 KiB overwrites per second': synced(0),
    ...appends(),
    '4 KiB writes over 3 GiB per second, one sync': perSecond(
      750,
      (index) => writeSync(large, block, 0, 4096, index * 2 ** 22),
      large,
    ),
  }),
);
