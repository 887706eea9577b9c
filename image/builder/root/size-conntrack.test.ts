import { readFileSync } from 'node:fs';
import t from 'tap';
import { runScript } from './testing/script-machine.ts';

const files = ['max', 'buckets'].map((name) => `proc/sys/net/netfilter/nf_conntrack_${name}`);

for (const [name, kibibytes, before, after] of [
  ['raises the limit of a small machine', 480_000, [4096, 4096], [60_000, 30_000]],
  ['has an upper bound', 64_000_000, [262_144, 262_144], [524_288, 262_144]],
  ['keeps higher values', 480_000, [1_000_000, 65_536], [1_000_000, 65_536]],
  ['keeps a table without a limit', 480_000, [0, 4096], [0, 30_000]],
] as const)
  t.test(`size-conntrack ${name}`, async (t) => {
    const root = t.testdir();
    runScript('files/usr/lib/trivet/size-conntrack', root, {
      'proc/meminfo': `MemTotal:   ${kibibytes} kB\nMemFree: 1 kB`,
      ...Object.fromEntries(files.map((file, at) => [file, String(before[at])])),
    });
    t.strictSame(
      files.map((file) => Number(readFileSync(`${root}/${file}`, 'utf8'))),
      after,
    );
  });
