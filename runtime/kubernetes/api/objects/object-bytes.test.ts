import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import {
  type ApiObject,
  decodeFromStore,
  encodeForStore,
  metadataPieces,
  objectHead,
  servedPieces,
} from './object-bytes.ts';

const head = objectHead('ConfigMap', 'v1');
const object: ApiObject = {
  data: { a: 'ä"}' },
  metadata: { resourceVersion: '5', name: 'n', namespace: 'd' },
  apiVersion: 'v1',
  kind: 'ConfigMap',
};

function served(stored: Uint8Array, inTypedList: boolean): unknown {
  const pieces = servedPieces(stored, head, 17, { inTypedList });
  return pieces === null ? null : JSON.parse(Buffer.concat(pieces).toString());
}

t.test('encodeForStore writes the kind and metadata first, without the resource version', async (t) => {
  t.equal(
    encodeForStore(object).toString(),
    '{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"n","namespace":"d"},"data":{"a":"ä\\"}"}}',
  );
});

t.test(
  'servedPieces and decodeFromStore add the resource version, and items of a typed list have no kind',
  async (t) => {
    const stored = encodeForStore(object);
    const whole = { ...object, metadata: { name: 'n', namespace: 'd', resourceVersion: '17' } };
    t.same(served(stored, false), whole);
    t.same(decodeFromStore(stored, 17), whole);
    const { kind, apiVersion, ...item } = whole;
    t.same(served(stored, true), item);
    const bare = encodeForStore({ ...object, metadata: {} });
    t.has(served(bare, false), { metadata: { resourceVersion: '17' } });
  },
);

t.test('servedPieces returns null for bytes in another format', async (t) => {
  for (const text of [
    '',
    '{}',
    'k8s\0',
    '{"kind":"ConfigMap","apiVersion":"v2","metadata":{}}',
    head.whole.toString(),
  ]) {
    t.equal(served(Buffer.from(text), false), null, JSON.stringify(text));
  }
});

t.test('servedPieces reproduces any object that encodeForStore has written', async () => {
  const any = fc.record({
    kind: fc.constant('ConfigMap'),
    apiVersion: fc.constant('v1'),
    metadata: fc.record({ name: fc.string(), labels: fc.dictionary(fc.string(), fc.string()) }),
    data: fc.jsonValue(),
  });
  await fc.assert(
    fc.property(any, (value) => {
      const expected = JSON.parse(JSON.stringify(value)) as ApiObject;
      const stored = encodeForStore(value);
      const answer = { ...expected, metadata: { ...expected.metadata, resourceVersion: '17' } };
      t.strictSame(served(stored, false), JSON.parse(JSON.stringify(answer)));
    }),
  );
});

t.test('metadataPieces returns only the metadata, whatever its strings contain', async (t) => {
  const texts = fc.string({ unit: fc.constantFrom('{', '}', '"', '\\', 'a', 'ä') });
  const maps = fc.dictionary(texts, fc.oneof(texts, fc.array(fc.dictionary(texts, texts))), {
    noNullPrototype: true,
  });
  await fc.assert(
    fc.property(maps, maps, (metadata, data) => {
      const pieces = metadataPieces(encodeForStore({ ...object, metadata, data }), head, 17) ?? [];
      // Compare texts, because `JSON.parse` can confuse names with backslashes (docs/kubernetes.md).
      const whole = { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1' };
      const expected = { ...whole, metadata: { resourceVersion: '17', ...metadata } };
      t.equal(Buffer.concat(pieces).toString(), JSON.stringify(expected));
    }),
  );
  for (const text of [JSON.stringify(object), `${head.whole}"name":"cut off`, '{}'])
    t.equal(metadataPieces(Buffer.from(text), head, 17), null, text);
});
