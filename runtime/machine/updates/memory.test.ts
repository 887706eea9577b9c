/** Counts the memory that the installation of an update takes from the applications. */

import { execFileSync } from 'node:child_process';
import { rmSync, statfsSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import v8 from 'node:v8';
import { runInNewContext } from 'node:vm';
import t from 'tap';
import { frameBytes, partOf } from './format.ts';
import { sha256OfStart, writeDifferences } from './slot-writer.ts';
import { makeContent, makeDevice, makeUpdate, sha256 } from './testing/update.ts';
import { UpdateFile } from './update-file.ts';

const ext4Magic = 0xef53;

function keptBytes(pieces: readonly WeakRef<ArrayBufferLike>[]): number {
  const kept = new Set(pieces.map((piece) => piece.deref()));
  return [...kept].reduce((sum, one) => sum + (one?.byteLength ?? 0), 0);
}

t.test('UpdateFile keeps less than two unpacked frames if memory is short', async (t) => {
  t.capture(os, 'freemem', () => 200 * 2 ** 20);
  v8.setFlagsFromString('--expose-gc');
  globalThis.gc = runInNewContext('gc');
  const { device, directory } = makeDevice();
  rmSync(directory, { recursive: true });
  const content = { ...makeContent('2.0'), root: Buffer.alloc(16 * frameBytes) };
  const bytes = makeUpdate({ version: '2.0', content });
  const source = {
    read: async (at: number, size: number) => bytes.subarray(at, at + size),
    close: async () => {},
  };
  const update = await UpdateFile.open(source, device.image.publicKey);
  const pieces: WeakRef<ArrayBufferLike>[] = [];
  let [allBytes, mostBytes] = [0, 0];
  for await (const { buffer, length } of update.content(partOf(update.manifest, 'root'))) {
    pieces.push(new WeakRef(buffer));
    allBytes += length;
    mostBytes = Math.max(mostBytes, keptBytes(pieces));
    // A `WeakRef` that was read holds its target until the next task.
    await new Promise(setImmediate);
  }
  t.equal(allBytes, 16 * frameBytes);
  t.ok(mostBytes < 2 * frameBytes, `${mostBytes} bytes`);
});

const skip = statfsSync(import.meta.dirname).type !== ext4Magic && 'other file systems may ignore O_DIRECT';

t.test('a slot is written and read back without the page cache', { skip }, async (t) => {
  const file = path.join(t.testdir({ slot: '' }), 'slot');
  const content = Buffer.alloc(2 ** 21 + 4096, 'new');
  await writeDifferences(file, Readable.from([content]));
  t.equal(await sha256OfStart(file, content.length), sha256(content));
  t.equal(Number(execFileSync('fincore', ['--noheadings', '--output=PAGES', file])), 0);
});
