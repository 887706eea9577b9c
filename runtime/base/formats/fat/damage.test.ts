import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { findDamage } from './damage.ts';
import { readGeometry } from './used.ts';

const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
const directory = t.testdir({ content: 'x'.repeat(1500), empty: '', fat: '' });
const at = (name: string): string => path.join(directory, name);
const mtools = (program: string, ...words: string[]): string =>
  execFileSync(program, ['-i', at('fat'), ...words], { encoding: 'utf8' });

const longName = 'EFI/Loader/systemd-bootx64.efi';
truncateSync(at('fat'), 34 * 2 ** 20);
execFileSync('mkfs.fat', ['-F', '32', '-s', '1', '-n', 'ESP', at('fat')], { stdio: 'ignore', env });
mtools('mmd', '::EFI', '::EFI/Loader');
// With these entries, the directory needs a second cluster.
for (const letter of 'abcdef') mtools('mcopy', at('empty'), `::EFI/Loader/an empty file ${letter}`);
for (const name of ['FIRST.TXT', 'deleted file', longName]) mtools('mcopy', at('content'), `::${name}`);
mtools('mdel', '::deleted file');
const sound = readFileSync(at('fat'));
const { tableOffset, tableBytes } = readGeometry(sound)!;

function firstClusterOf(name: string): number {
  return Number(/<(\d+)/.exec(mtools('mshowfat', `::${name}`))![1]);
}

/** Changes one entry in both tables. */
function withEntry(cluster: number, value: number): Buffer {
  const bytes = Buffer.from(sound);
  for (const table of [tableOffset, tableOffset + tableBytes])
    bytes.writeUInt32LE(value, table + 4 * cluster);
  return bytes;
}

const damageOf = (bytes: Buffer) => findDamage((offset, length) => bytes.subarray(offset, offset + length));

t.test('findDamage accepts a sound file system, and clusters that belong to no file', async (t) => {
  t.same(damageOf(sound), []);
  t.same(damageOf(withEntry(5000, 0x0fffffff)), []);
  t.same(damageOf(withEntry(5000, 5001)), []);
});

t.test('findDamage names the damaged file, and fsck.fat agrees', async (t) => {
  const [first, second] = [firstClusterOf('FIRST.TXT'), firstClusterOf(longName)];
  const cases = [
    ['a free cluster', withEntry(second + 1, 0), longName, 'broken', /free cluster/],
    ['a cluster beyond the end', withEntry(first, 0x0ff00000), 'FIRST.TXT', 'broken', /out of range/],
    ['a directory in a free cluster', withEntry(firstClusterOf('EFI'), 0), 'EFI', 'broken', /free cluster/],
    ['shared clusters', withEntry(second, first + 1), longName, 'shared', /share clusters/],
    ['a loop', withEntry(first + 1, first), 'FIRST.TXT', 'shared', /Circular cluster chain/],
  ] as const;
  for (const [what, bytes, path, kind, complaint] of cases) {
    t.same(damageOf(bytes), [{ path, kind }], what);
    writeFileSync(at('damaged'), bytes);
    t.match(spawnSync('fsck.fat', ['-n', at('damaged')], { env, encoding: 'utf8' }).stdout, complaint);
  }
});

t.test('findDamage returns null for another file system', async (t) => {
  t.equal(damageOf(Buffer.alloc(4096)), null);
});
