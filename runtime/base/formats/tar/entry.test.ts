import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { decodeEntries, type StoredEntry } from './decode.ts';
import { encodeEntry, type TarEntry } from './entry.ts';
import { paddingBytes } from './tar.ts';

const plain = { mode: 0o644, userId: 0, groupId: 0, sizeBytes: 0, target: '', attributes: new Map() };
const longName = `${'directory/'.repeat(20)}a name with ü`;

function decode(archive: Buffer): StoredEntry[] {
  return [...decodeEntries((offset, length) => archive.subarray(offset, offset + length))];
}

t.test('decodeEntries reads everything that encodeEntry has written, and so does tar', async (t) => {
  const capability = Buffer.from([1, 0, 0, 2, 0, 0x20, 0, 0x0a, 0, 0]);
  const content = Buffer.from('content');
  const attributes = new Map([['security.capability', capability]]);
  const entries: TarEntry[] = [
    { ...plain, name: './', kind: 'directory', mode: 0o755 },
    { ...plain, name: longName, kind: 'file', mode: 0o4755, sizeBytes: content.length, attributes },
    { ...plain, name: 'link', kind: 'link', mode: 0o777, target: `/${longName}` },
    { ...plain, name: 'second', kind: 'hardLink', target: longName, userId: 2 ** 31, groupId: 100_000 },
  ];
  const archive = Buffer.concat([
    ...entries.flatMap((entry) => [
      encodeEntry(entry, 1_767_225_600),
      ...(entry.sizeBytes === 0 ? [] : [content, Buffer.alloc(paddingBytes(content.length))]),
    ]),
    Buffer.alloc(1024),
  ]);
  const decoded = decode(archive);
  t.same(
    decoded.map(({ offset: _, ...entry }) => entry),
    entries.map((entry) => ({ ...entry, modifiedAt: 1_767_225_600 })),
  );
  const { offset, sizeBytes } = decoded[1]!;
  t.same(archive.subarray(offset, offset + sizeBytes), content);
  const file = path.join(t.testdir({}), 'a.tar');
  writeFileSync(file, archive);
  const list = execFileSync(
    'tar',
    ['--list', '--verbose', '--numeric-owner', '--quoting-style=literal', '-f', file],
    {
      encoding: 'utf8',
    },
  );
  t.match(list, `-rwsr-xr-x 0/0`);
  t.match(list, `${longName}\nlrwxrwxrwx`);
  t.match(list, `2147483648/100000`);
});

for (const format of ['gnu', 'pax', 'ustar']) {
  t.test(`decodeEntries reads tar's format ${format}`, async (t) => {
    const directory = t.testdir({ a: { short: 'text' } });
    const deep = path.join(
      directory,
      'a',
      ...Array<string>(format === 'ustar' ? 6 : 12).fill('twenty-characters-abc'),
    );
    mkdirSync(deep, { recursive: true });
    writeFileSync(path.join(deep, 'file'), 'deep');
    symlinkSync('short', path.join(directory, 'a/link'));
    execFileSync('mkfifo', [path.join(directory, 'a/pipe')]);
    const file = path.join(directory, 'a.tar');
    execFileSync('tar', [`--format=${format}`, '-C', directory, '-cf', file, 'a']);
    const entries = decode(readFileSync(file));
    const found = (name: string): StoredEntry | undefined =>
      entries.find((entry) => path.join(directory, entry.name) === name);
    t.match(found(path.join(deep, 'file')), { kind: 'file', sizeBytes: 4 });
    t.match(found(path.join(directory, 'a/link')), { kind: 'link', target: 'short' });
    t.match(found(path.join(directory, 'a/pipe')), { kind: 'pipe' });
  });
}

t.test('decodeEntries refuses a damaged archive', async (t) => {
  const archive = Buffer.from(encodeEntry({ ...plain, name: 'a', kind: 'file' }, 0));
  t.throws(() => decode(archive.subarray(0, 100)), { name: 'TarError', message: /ends within a header/ });
  archive[0] = 0x62;
  t.throws(() => decode(archive), { name: 'TarError', message: /checksum/ });
});
