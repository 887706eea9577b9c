import t from 'tap';
import { type LogFile, limitsFor, planRotation } from './plan-rotation.ts';

const limits = { fileBytes: 10, files: 3, totalBytes: 100 };
const file = (log: string, number: number | null, bytes: number): LogFile => ({
  log,
  number,
  bytes,
  modifiedMilliseconds: number ?? 1000,
});
const names = (files: readonly LogFile[]) => files.map(({ log, number }) => `${log}.${number}`);

t.test('planRotation finds full files, and keeps the newest ones', async (t) => {
  const files = [file('a', null, 11), file('a', 9, 10), file('a', 10, 10), file('b', null, 10)];
  const { full, removed } = planRotation(files, limits);
  t.same(full, ['a']);
  t.same(names(removed), ['a.9']);
});

t.test('planRotation removes the oldest files if all logs together are too large', async (t) => {
  const few = { ...limits, totalBytes: 35 };
  const files = [
    file('a', null, 8),
    file('a', 3, 10),
    file('b', 1, 10),
    file('b', 2, 10),
    file('c', null, 9),
  ];
  const { full, removed } = planRotation(files, few);
  t.same(full, []);
  t.same(names(removed), ['b.1', 'b.2']);
  t.same(planRotation([file('a', null, 8), file('c', null, 9)], { ...few, totalBytes: 10 }).full, ['c']);
});

t.test('limitsFor returns lower limits for small disks', async (t) => {
  t.same(limitsFor(100e9), { fileBytes: 10 * 1024 ** 2, files: 5, totalBytes: 5e9 });
  t.same(limitsFor(4e9), { fileBytes: 4e6, files: 5, totalBytes: 2e8 });
  t.equal(limitsFor(5e8).fileBytes, 1024 ** 2);
});
