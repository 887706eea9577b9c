import { execFileSync } from 'node:child_process';
import { truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { encodeHeader, trailerBytes } from './tar.ts';

t.test('encodeHeader writes a header in the old GNU format, which tar can read', async (t) => {
  const content = Buffer.from('some text');
  const file = { name: 'disk.raw', sizeBytes: content.length, modifiedAt: 1_767_225_600 };
  const archive = Buffer.concat([encodeHeader(file), content, Buffer.alloc(trailerBytes(content.length))]);
  t.equal(archive.length, 10_240);
  const name = path.join(t.testdir({}), 'a.tar');
  writeFileSync(name, archive);
  const tar = (...words: string[]): string =>
    execFileSync('tar', [...words, name], { encoding: 'utf8', env: { ...process.env, TZ: 'UTC' } });
  t.match(
    tar('--list', '--verbose', '--numeric-owner', '-f'),
    /^-rw-r--r-- 0\/0 +9 2026-01-01 00:00 disk\.raw\n$/,
  );
  t.equal(tar('--extract', '--to-stdout', '-f'), 'some text');
  t.equal(archive.toString('latin1', 257, 265), 'ustar  \0', 'the header has the old GNU format');
});

t.test('encodeHeader has room for the size of any disk', async (t) => {
  const sizeBytes = 20 * 2 ** 30;
  const name = path.join(t.testdir({}), 'a.tar');
  writeFileSync(name, encodeHeader({ name: 'disk.raw', sizeBytes, modifiedAt: 0 }));
  truncateSync(name, 512 + sizeBytes + trailerBytes(sizeBytes));
  t.match(execFileSync('tar', ['-tvf', name], { encoding: 'utf8' }), ` ${sizeBytes} `);
});
