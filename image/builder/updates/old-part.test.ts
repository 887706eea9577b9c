import { createHash } from 'node:crypto';
import path from 'node:path';
import t from 'tap';
import { OldPart } from './old-part.ts';

const mebibyte = 1024 * 1024;

/** Blocks that differ from each other. */
function content(sizeBytes: number, seed: string): Buffer {
  return createHash('shake256', { outputLength: sizeBytes }).update(seed).digest();
}

t.test('rangeFor finds content that has moved', async (t) => {
  const old = content(12 * mebibyte, 'old');
  await using part = await OldPart.open(path.join(t.testdir({ old }), 'old'));
  const piece = old.subarray(7 * mebibyte, 9 * mebibyte);
  const same = await part.rangeFor(piece, 0);
  t.equal(same.offset, 7 * mebibyte);
  t.ok(same.bytes.equals(piece), 'an equal range is returned exactly');

  const next = content(2 * mebibyte, 'next');
  const { offset } = await part.rangeFor(next, 2 * mebibyte);
  t.equal(
    offset,
    8 * mebibyte,
    'unknown content is expected after the last piece, with a margin on both sides',
  );

  const mixed = Buffer.concat([
    content(mebibyte, 'added'),
    old.subarray(3 * mebibyte, 4 * mebibyte - 4096),
    // This block would lead to another range.
    old.subarray(11 * mebibyte, 11 * mebibyte + 4096),
  ]);
  const range = await part.rangeFor(mixed, 4 * mebibyte);
  t.same([range.offset, range.bytes.length], [1.5 * mebibyte - 2048, 4 * mebibyte], 'most equal blocks');
});

t.test('rangeFor returns a shorter range if the old part is small or missing', async (t) => {
  const directory = t.testdir({ small: 'small', empty: '' });
  const piece = Buffer.from('piece');
  await using small = await OldPart.open(path.join(directory, 'small'));
  t.same(await small.rangeFor(piece, 0), { offset: 0, bytes: Buffer.from('small') });
  await using empty = await OldPart.open(path.join(directory, 'empty'));
  t.same(await empty.rangeFor(piece, 0), { offset: 0, bytes: Buffer.alloc(0) });
});
