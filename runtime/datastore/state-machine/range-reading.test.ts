import t from 'tap';
import { fc } from '../../testing/fast-check.ts';
import { RangeReader } from './range-reading.ts';
import { firstId, openForWriting } from './tables.ts';
import type { TextSearch } from './text-search.ts';

/** A reader over keys that were written in the given order, each exactly once and with its own revision. */
function readerOver(pairs: readonly (readonly [Uint8Array, Uint8Array])[]): RangeReader {
  const writer = openForWriting(':memory:');
  t.teardown(() => writer.close());
  const insert = writer.prepare('INSERT INTO revisions VALUES (?, ?, ?, ?, ?, ?)');
  const point = writer.prepare('INSERT INTO current VALUES (?, ?, ?, ?, ?)');
  for (const [index, [key, value]] of pairs.entries()) {
    insert.run(firstId(index + 1), key, value, index + 1, 1, 0);
    point.run(key, firstId(index + 1), index + 1, 1, 0);
  }
  return new RangeReader(writer);
}

const everything = { key: new Uint8Array([0]), end: new Uint8Array([255, 255, 255]) };

t.test('RangeReader returns keys and values with any bytes unchanged, in order of the keys', async () => {
  const bytes = (minLength: number) => fc.uint8Array({ minLength, maxLength: 20 });
  const entries = fc.uniqueArray(fc.tuple(bytes(1), bytes(0)), {
    maxLength: 40,
    selector: ([key]) => Buffer.from(key).toString('hex'),
  });
  await fc.assert(
    fc.property(entries, fc.integer({ min: 1, max: 50 }), (pairs, most) => {
      const inRange = pairs.filter(([key]) => Buffer.compare(key, everything.end) < 0);
      const expected = inRange.toSorted(([a], [b]) => Buffer.compare(a, b)).slice(0, most);
      for (const revision of [null, pairs.length]) {
        const { items, next } = readerOver(pairs).read(everything, revision, most, false);
        const read = items.map(({ key, value }) => [Buffer.from(key), Buffer.from(value)]);
        const wanted = expected.map((pair) => pair.map((each) => Buffer.from(each)));
        if (JSON.stringify(read) !== JSON.stringify(wanted)) return false;
        if ((next === null) !== inRange.length <= most) return false;
      }
      return true;
    }),
    { numRuns: 50 },
  );
});

t.test('RangeReader returns shorter pages for large values, but not if only keys are read', async (t) => {
  const heavy = Buffer.alloc(200_000, 7);
  const reader = readerOver(['a', 'b', 'c', 'd', 'e'].map((key) => [Buffer.from(key), heavy]));
  const keys: string[] = [];
  const sizes: number[] = [];
  let { items, next } = reader.read(everything, null, 1000, false);
  for (;;) {
    keys.push(...items.map(({ key }) => Buffer.from(key).toString()));
    sizes.push(items.length);
    if (next === null) break;
    ({ items, next } = reader.read({ ...everything, key: next }, null, 1000, false));
  }
  t.same(keys, ['a', 'b', 'c', 'd', 'e']);
  t.ok(
    sizes.every((size) => size >= 1 && size <= 3),
    `pages of ${sizes}`,
  );
  t.equal(
    reader.read(everything, null, 1000, true).items.length,
    5,
    'a page without values contains all keys',
  );
});

/** Returns the keys of all pages as text. */
function searchAll(reader: RangeReader, revision: number | null, most: number, search: TextSearch) {
  const pages: string[][] = [];
  for (let key: Uint8Array | null = everything.key; key !== null;) {
    const { items, next } = reader.search({ ...everything, key }, revision, most, search);
    pages.push(items.map((item) => Buffer.from(item.key).toString()));
    key = next;
  }
  return pages;
}

t.test('RangeReader.search keeps every value that contains one of the texts', async () => {
  const byte = fc.constantFrom(...Buffer.from('aA"\\*?[]^-\n é€'), 0xff);
  const text = (maxLength: number) =>
    fc.array(byte, { maxLength, size: 'max' }).map((all) => Buffer.from(all));
  const dependencies = fc.array(fc.tuple(text(4), fc.constantFrom(0, 1), text(4)), { maxLength: 8 });
  await fc.assert(
    fc.property(fc.tuple(text(20), text(3)), dependencies, (search, values) => {
      const keys = values.map((_, index) => `k${index}`);
      const reader = readerOver(
        values.map(([before, which, behind], index) => [
          Buffer.from(`k${index}`),
          Buffer.concat([before, search[which] as Buffer, behind]),
        ]),
      );
      return [null, values.length].every(
        (at) => searchAll(reader, at, 3, search).flat().join() === keys.join(),
      );
    }),
    { numRuns: 300 },
  );
});

t.test(
  'RangeReader.search leaves out other values, and searches a limited number for each page',
  async (t) => {
    const special: Readonly<Record<number, string>> = { 0: '"red"', 1025: 'x'.repeat(9_000), 2299: 'a\\u' };
    const reader = readerOver(
      Array.from({ length: 2_300 }, (_, i) => [
        Buffer.from(`k${1000 + i}`),
        Buffer.from(special[i] ?? '"blue"'),
      ]),
    );
    const search = [Buffer.from('"red"'), Buffer.from('\\u')] as const;
    t.same(searchAll(reader, null, 256, search), [['k1000'], ['k2025'], ['k3299']]);
    t.same(searchAll(reader, 500, 256, search), [['k1000'], [], []]);
  },
);
