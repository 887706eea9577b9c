import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { deflateSync } from 'node:zlib';
import t from 'tap';
import { fc } from '../../../../testing/fast-check.ts';
import { readPack } from './git-pack.ts';
import { SourceError } from './source-error.ts';
import { openSourceServer } from './testing/source-server.ts';

const { commit, git, directory } = (await openSourceServer(t)).makeRepository('packs');
// Git stores similar files as deltas. These files are long enough that a delta can copy a range of 64 KiB.
const lines = Array.from({ length: 3_000 }, (_, at) => createHash('sha256').update(`${at}`).digest('hex'));
const small = commit({
  'a.txt': lines.slice(0, 9).join('\n'),
  'b.txt': lines.slice(0, 8).join('\n'),
  empty: '',
});
for (const at of [5, 1_500, 2_900]) commit({ 'long.txt': lines.with(at, 'changed').join('\n') });

function packOf(revision: string, ...options: string[]): Buffer {
  const words = ['pack-objects', '--quiet', '--revs', '--stdout', ...options];
  return execFileSync('git', words, { cwd: directory, input: `${revision}\n` });
}

t.test('readPack finds the same objects as Git, with both kinds of deltas', async (t) => {
  const expected = git('rev-list', '--objects', '--no-object-names', 'HEAD').split('\n').sort();
  for (const pack of [packOf('HEAD'), packOf('HEAD', '--delta-base-offset')]) {
    t.ok(pack.length < lines.length * 65, 'the pack has deltas');
    t.same([...readPack(pack).keys()].sort(), expected);
  }
});

t.test('readPack throws only SourceError for a damaged pack', async (t) => {
  const pack = packOf(small, '--delta-base-offset');
  const place = fc.nat(pack.length - 1);
  await fc.assert(
    fc.property(place, fc.nat(255), fc.option(place), (at, byte, end) => {
      try {
        return readPack(Buffer.from(pack.with(at, byte)).subarray(0, end ?? pack.length)) instanceof Map;
      } catch (error) {
        return error instanceof SourceError;
      }
    }),
    { numRuns: 500 },
  );
  t.pass();
});

t.test('readPack refuses sizes above the limits before it unpacks', async (t) => {
  const packWith = (count: number, ...parts: (readonly number[] | Buffer)[]): Buffer => {
    const header = Buffer.from('PACK\0\0\0\x02....');
    header.writeUInt32BE(count, 8);
    return Buffer.concat([header, ...parts.map((part) => Buffer.from(part))]);
  };
  t.throws(() => readPack(packWith(10_001)), /more than 10,000/);
  t.throws(() => readPack(packWith(1, [0xb0, 0x80, 0x80, 0x80, 0x7f])), /larger than 32 MiB/);
  const large = deflateSync(Buffer.alloc(100_000));
  t.throws(() => readPack(packWith(1, [0x31], large)), /damaged pack/, 'an entry is larger than it says');
  const base = Buffer.concat([Buffer.from([0x31]), deflateSync('a')]);
  const delta = deflateSync(Buffer.from([1, 0x80, 0x80, 0x80, 0x80, 0x01]));
  t.throws(() => readPack(packWith(2, base, [0x66, base.length], delta)), /larger than 32 MiB/);
});
