import { readdirSync, statSync, utimesSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { CheckedFiles } from './checked-files.ts';

t.test('CheckedFiles hides its files from other users, also in an existing directory', async (t) => {
  const directory = t.testdir({ parts: {} });
  await (await CheckedFiles.open({ directory }, 'parts')).write('one', [Buffer.from('secret')]);
  const modes = ['parts', 'parts/one'].map((name) => statSync(path.join(directory, name)).mode & 0o777);
  t.strictSame(modes, [0o700, 0o600]);
});

t.test('CheckedFiles keeps nothing of a write that fails', async (t) => {
  const directory = t.testdir();
  function* pieces() {
    yield Buffer.from('half');
    throw new Error('no room');
  }
  await t.rejects((await CheckedFiles.open({ directory }, 'parts')).write('one', pieces()), /no room/);
  t.strictSame(readdirSync(path.join(directory, 'parts')), []);
});

t.test('trim keeps the most recently used files that fit', async (t) => {
  const directory = t.testdir();
  const files = await CheckedFiles.open({ directory }, 'parts');
  for (const [index, name] of ['a', 'b', 'c', 'd'].entries()) {
    await files.write(name, [Buffer.alloc(1000)]);
    utimesSync(path.join(directory, 'parts', name), index, index);
  }
  await files.read('a', () => {});
  await files.trim({ files: 10, bytes: 2500 });
  t.strictSame(readdirSync(path.join(directory, 'parts')), ['a', 'd']);
});

t.test('read returns a large file in pieces, with the checksum of write', async (t) => {
  const files = await CheckedFiles.open({ directory: t.testdir() }, 'parts');
  const [content, copy] = [Buffer.alloc(9e6, 'seven b'), Buffer.alloc(9e6)];
  const checksum = await files.write('one', [content]);
  t.equal(await files.read('one', (piece, at) => piece.copy(copy, at)), checksum);
  t.ok(copy.equals(content));
});
