/** Runs the script on file systems as version 0.2.0 has made them: without reserved blocks. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import t from 'tap';

const script = path.join(import.meta.dirname, 'files/usr/lib/trivet/reserve-space');
const directory = t.testdir();
const run = (program: string, ...words: string[]) =>
  execFileSync(program, words, { stdio: 'pipe' }).toString();

function reservedMebibytes(sizeMebibytes: number, freeMebibytes?: number): number {
  const disk = path.join(directory, `${sizeMebibytes}-${freeMebibytes}`);
  const fact = (name: string) =>
    new RegExp(`^${name}: *(.*)`, 'm').exec(run('/usr/sbin/tune2fs', '-l', disk))?.[1];
  run('/usr/sbin/mkfs.ext4', '-q', '-m0', '-b4096', '-Elazy_journal_init', disk, `${sizeMebibytes}M`);
  if (freeMebibytes !== undefined)
    run('/usr/sbin/debugfs', '-w', '-R', `set_super_value free_blocks_count ${freeMebibytes * 256}`, disk);
  const features = fact('Filesystem features');
  run('sh', script, disk);
  t.equal(fact('Filesystem features'), features, 'earlier versions can still mount the partition');
  return Number(fact('Reserved block count')) / 256;
}

t.equal(reservedMebibytes(1200), 100);
t.equal(reservedMebibytes(8000), 256);
t.equal(reservedMebibytes(128), 0, 'a partition without containers');
t.equal(reservedMebibytes(1200, 180), 30, 'an eighth stays free for a rollback');
t.equal(reservedMebibytes(1200, 100), 0);
