import t from 'tap';
import { joinItems } from './join-items.ts';
import { encodeForStore, objectHead } from './object-bytes.ts';

const type = { kind: 'ConfigMap', apiVersion: 'v1' };
const head = objectHead(type.kind, type.apiVersion);
const items = [
  { bytes: encodeForStore({ ...type, metadata: { name: 'ä' }, data: { a: 'b' } }), revision: 7 },
  { bytes: encodeForStore({ ...type, metadata: {} }), revision: Number.MAX_SAFE_INTEGER },
];

function parse(joined: readonly Uint8Array[] | null): unknown {
  return joined === null ? null : JSON.parse(`[${Buffer.concat(joined).toString()}]`);
}

t.test('joinItems gives each item its resource version, and a kind only if asked', async (t) => {
  const expected = [
    { metadata: { resourceVersion: '7', name: 'ä' }, data: { a: 'b' } },
    { metadata: { resourceVersion: String(Number.MAX_SAFE_INTEGER) } },
  ];
  t.strictSame(parse(joinItems(items, head, { inTypedList: true })), expected);
  t.strictSame(
    parse(joinItems(items, head, { inTypedList: false })),
    expected.map((item) => ({ ...type, ...item })),
  );
  t.strictSame(parse(joinItems([], head, { inTypedList: true })), []);
});

t.test('joinItems leaves the list to its caller if another program has stored an item', async (t) => {
  const foreign = {
    bytes: Buffer.from(JSON.stringify({ metadata: { name: 'x'.repeat(50) }, ...type })),
    revision: 8,
  };
  t.equal(joinItems([...items, foreign], head, { inTypedList: true }), null);
});

t.test('joinItems splits a long list into pieces, whatever size its items have', async (t) => {
  const sizes = [300_000, 10, 100_000, 100_000, 196_500, 0, ...Array.from({ length: 500 }, () => 1_000)];
  const objects = sizes.map((size, index) => ({
    metadata: { name: `n${index}` },
    data: { a: 'x'.repeat(size) },
  }));
  const stored = objects.map((object) => ({ bytes: encodeForStore({ ...type, ...object }), revision: 3 }));
  const joined = joinItems(stored, head, { inTypedList: true });
  t.ok((joined?.length ?? 0) > 4, 'there are several pieces');
  t.strictSame(
    parse(joined),
    objects.map(({ metadata, data }) => ({ metadata: { resourceVersion: '3', ...metadata }, data })),
  );
});
