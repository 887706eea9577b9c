/** Runs the script `foreign-content` in this machine's shell, with files in place of the data partition. */
import { execFileSync, spawnSync } from 'node:child_process';
import path from 'node:path';
import t from 'tap';

const script = path.join(import.meta.dirname, 'files/usr/lib/trivet/foreign-content');
const ext4 = 'mke2fs -q -t ext4 -b 4096 data';
const cases: readonly (readonly [command: string, kind: string | null])[] = [
  ['true', null],
  [ext4, null],
  [`${ext4} && dd if=/dev/zero of=data bs=4096 count=1 conv=notrunc`, null],
  ['mkfs.fat data', 'vfat'],
  // e2fsck would find the old copy of the super block, and write over FAT.
  [`${ext4} && mkfs.fat data`, 'vfat'],
  ['mkswap data', 'swap'],
];

for (const [command, kind] of cases)
  t.test(`foreign-content finds ${kind ?? 'nothing'} after: ${command}`, async (t) => {
    const options = {
      cwd: t.testdir(),
      env: { PATH: `${process.env.PATH}:/usr/sbin` },
      encoding: 'utf8',
      stdio: 'pipe',
    } as const;
    execFileSync('sh', ['-c', `truncate -s 160M data && ${command}`], options);
    const { status, stdout } = spawnSync('sh', [script, 'data'], options);
    t.strictSame([status, /foreign content \((.*)\)/.exec(stdout)?.[1] ?? null], [kind ? 0 : 1, kind]);
  });
