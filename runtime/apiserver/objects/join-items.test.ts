import t from 'tap';
import { joinItems } from './join-items.ts';
import { encodeForStore, objectHead } from './object-bytes.ts';

const type = { kind: 'ConfigMap', apiVersion: 'v1' };
const head = objectHead(type.kind, type.apiVersion);
const items = [
  { bytes: encodeForStore({ ...type, metadata: { name: 'ä' }, data: { a: 'b' } }), revision: 7 },
  { bytes: encodeForStore({ ...type, metadata: {} }), revision: Number.MAX_SAFE_INTEGER },
];

function parse(joined: Uint8Array | null): unknown {
  return joined === null ? null : JSON.parse(`[${Buffer.from(joined).toString()}]`);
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
