/** Gives real output of e2fsck to the code that reads it. */
import { spawnSync } from 'node:child_process';
import t, { type Test } from 'tap';
import { findingsOf } from './e2fsck-findings.ts';

const env = { PATH: '/usr/sbin:/sbin:/usr/bin:/bin', LC_ALL: 'C' };
const skip = spawnSync('debugfs', ['-V'], { env }).status !== 0 && 'this needs e2fsprogs';

function findingsAfter(t: Test, ...commands: readonly string[]): string {
  const cwd = t.testdir({ tree: { data: { file: 'kept', open: 'deleted' } } });
  const changes = commands.map((command) => `debugfs -w -R '${command}' disk`);
  const prepare = ['mke2fs -q -t ext4 -b 4096 -d tree disk 32M', ...changes].join(' && ');
  const script = `{ ${prepare}; } >/dev/null 2>&1 || exit 99; e2fsck -f -n disk 2>&1`;
  const { status, stdout } = spawnSync('sh', ['-c', script], { cwd, env, encoding: 'utf8' });
  t.not(status, 99);
  return findingsOf(`${status}\n${stdout}`);
}

for (const [name, ...commands] of [
  ['a sound file system'],
  ['a noted error', 'ssv state 3'],
  ['a deleted file that was open', 'sif data/open links_count 0', 'unlink data/open'],
  ['a wrong bitmap', 'setb 8000'],
] as const)
  t.test(`${name} has lost nothing`, { skip }, async (t) => t.equal(findingsAfter(t, ...commands), ''));

for (const [name, command] of [
  ['a zeroed root directory', 'zap_block -f / 0'],
  ['a zeroed directory', 'zap_block -f data 0'],
  ['a zeroed inode', 'clri data/file'],
  ['a zeroed superblock', 'zap_block 0'],
  ['a zeroed group descriptor', 'zap_block 1'],
] as const)
  t.test(`${name} is damage`, { skip }, async (t) => t.not(findingsAfter(t, command), ''));

t.test('a check that ends early finds no copy intact', async (t) => {
  t.match(
    findingsOf('8\ne2fsck 1.47.2 (1-Jan-2025)\nPass 1: Checking inodes, blocks, and sizes\n'),
    'ended early',
  );
});
