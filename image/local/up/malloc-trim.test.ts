import { execFileSync } from 'node:child_process';
import path from 'node:path';
import t from 'tap';
import { openCache } from '../../base/cache/cache.ts';
import { placeMallocTrim, trimPreload } from './malloc-trim.ts';

t.setTimeout(900_000);

/** Frees all but every twentieth of 100 MB of small buffers, so that malloc cannot return them by itself. */
const script = `
  const all = Array.from({ length: 2_000 }, () => Buffer.allocUnsafeSlow(50_000).fill(1).buffer);
  for (const [index, buffer] of all.entries()) if (index % 20 !== 19) buffer.transfer(0);
  const before = process.memoryUsage.rss();
  trimMalloc();
  console.log(String(before - process.memoryUsage.rss()));
`;

t.test('plain Node returns the free pages between used ones', async (t) => {
  const system = t.testdir();
  await placeMallocTrim(system, openCache());
  const words = ['--require', path.join(system, trimPreload), '--eval', script];
  const returned = Number.parseInt(execFileSync(process.execPath, words, { encoding: 'utf8' }), 10);
  t.ok(returned > 50e6, `${returned} bytes were returned`);
});
