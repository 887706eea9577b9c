import t from 'tap';
import { encodeForStore } from './object-bytes.ts';
import { jsonOfWord, labelsTextOf, mayContain } from './search-stored.ts';

const head = { kind: 'Deployment', apiVersion: 'apps/v1' };
const labels = { 'app.kubernetes.io/name': 'shop_1.0', empty: '' };
const template = { metadata: { labels: { of: 'pods' } } };

t.test('labelsTextOf finds the labels of usual objects, and knows if there are none', async (t) => {
  const metadata = { name: 'a', namespace: 'd', generation: 3, creationTimestamp: null as never, labels };
  t.equal(labelsTextOf(encodeForStore({ ...head, metadata, spec: { template } })), JSON.stringify(labels));
  t.equal(labelsTextOf(new Uint8Array(encodeForStore({ ...head, metadata: { name: 'a' } }))), '{}');
});

t.test('labelsTextOf never returns labels that differ from those of a JSON parser', async (t) => {
  const start = '{"kind":"Deployment","apiVersion":"apps/v1","metadata":{';
  const long = Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`label-number-${i}`, 'v']));
  const texts = [
    JSON.stringify({ ...head, metadata: { name: 'a' }, spec: { template } }),
    JSON.stringify({ ...head, metadata: { name: 'a' }, labels }),
    JSON.stringify({ ...head, metadata: { name: '","labels":{"a":"b"},"x":"', labels } }),
    JSON.stringify({ ...head, metadata: { annotations: { labels: '{"a":"b"}' }, labels } }),
    JSON.stringify({ ...head, metadata: { labels: { a: '}', b: 'ü' } } }),
    JSON.stringify({ ...head, metadata: { labels: long } }),
    JSON.stringify({ ...head, metadata: { labels: null } }),
    JSON.stringify({ ...head, metadata: { labels } }, null, 2),
    JSON.stringify({ spec: { template }, metadata: { labels }, ...head }),
    `${start}"\\u006cabels":{"a":"b"}}}`,
  ];
  for (const text of texts) {
    const found = labelsTextOf(Buffer.from(text));
    const parsed = JSON.parse(text).metadata.labels ?? {};
    t.same(found === null ? parsed : JSON.parse(found), parsed, text.slice(0, 200));
  }
});

t.test('an object is ruled out only if none of its fields can have the value', async (t) => {
  const word = jsonOfWord('node-1') as Buffer;
  t.ok(mayContain(Buffer.from('{"spec":{"nodeName":"node-1"}}'), word));
  t.ok(mayContain(Buffer.from('{"spec":{"nodeName":"\\u006eode-1"}}'), word));
  t.notOk(mayContain(Buffer.from('{"spec":{"nodeName":"node-10"}}'), word));
  for (const value of ['', 'false', 'true', '0', '-1', 'a/b', 'a"b', 'ü'])
    t.equal(jsonOfWord(value), null, value);
});

t.test('labelsTextOf finds labels wherever they end in the first two kilobytes', async (t) => {
  const found = Array.from({ length: 400 }, (_, length) =>
    labelsTextOf(encodeForStore({ ...head, metadata: { name: 'n'.repeat(length), labels } })),
  );
  t.same([...new Set(found)], [JSON.stringify(labels)]);
});
