import t from 'tap';
import { fc } from '../../../../testing/fast-check.ts';
import { readGenerated, typesFile } from '../generated-files.ts';
import { Registry } from '../registry.ts';
import { arbitraryObject } from '../testing/arbitrary-object.ts';
import { decodeObject, encodeAs, encodeObject } from './codec.ts';
import { CodecError } from './codec-error.ts';
import type { JsonObject } from './json-value.ts';

t.setTimeout(180_000);

const registry = new Registry(readGenerated(typesFile).toString('utf8'));
const kinds = [
  'v1/Pod',
  'v1/Node',
  'v1/Secret',
  'v1/Service',
  'v1/Event',
  'apps/v1/Deployment',
  'batch/v1/CronJob',
  'networking.k8s.io/v1/Ingress',
  'policy/v1/PodDisruptionBudget',
  'coordination.k8s.io/v1/Lease',
  'authentication.k8s.io/v1/TokenReview',
  'apiregistration.k8s.io/v1/APIService',
  'apiextensions.k8s.io/v1/CustomResourceDefinition',
  'v1/Status',
  'apps/v1/ControllerRevision',
].map((name) => {
  const [, apiVersion = '', kind = ''] = /^(.*)\/(\w+)$/.exec(name)!;
  const [group, version] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion];
  return { apiVersion, kind, type: registry.kind({ group: group!, version: version!, kind })! };
});

t.test(
  'an object of any kind is the same after encoding and decoding, apart from empty values',
  async (t) => {
    for (const { apiVersion, kind, type } of kinds) {
      const objects = arbitraryObject(type, 4).map((object) => ({ kind, apiVersion, ...object }));
      await fc.assert(
        fc.property(objects, (object) => {
          const bytes = encodeObject(registry, object);
          const read = decodeObject(registry, bytes);
          t.ok(encodeObject(registry, read).equals(bytes), kind);
          t.same(withoutEmpty(read), withoutEmpty(object), kind);
        }),
        { numRuns: 40 },
      );
    }
  },
);

t.test('embedded objects keep integers beyond 2^53 exactly', async (t) => {
  const object = {
    kind: 'ControllerRevision',
    apiVersion: 'apps/v1',
    data: { largest: 9223372036854775807n },
    revision: 1,
  };
  t.match(decodeObject(registry, encodeObject(registry, object)), { data: object.data });
});

/** Removes empty values before comparing, because the codec adds some and leaves out others, as Go does. */
function withoutEmpty(value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutEmpty(item) ?? null);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, withoutEmpty(item)] as const);
  const filled = entries.filter(
    ([, item]) => ![undefined, null, '', 0, '0', '0s', false].includes(item as null),
  );
  const some = filled.filter(
    ([, item]) => typeof item !== 'object' || Object.keys(item as object).length > 0,
  );
  return some.length === 0 ? undefined : Object.fromEntries(some.sort(([a], [b]) => (a < b ? -1 : 1)));
}

t.test('decodeObject returns an object or throws a CodecError for any bytes', async (t) => {
  const decodable = (bytes: Uint8Array): boolean => {
    try {
      decodeObject(registry, bytes);
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
    }
    return true;
  };
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 300 }), decodable), { numRuns: 500 });
  for (const { apiVersion, kind, type } of kinds) {
    // Tests a valid envelope around random bytes, and a valid object with some bytes changed.
    const empty = encodeAs(registry, type, {}, { apiVersion, kind });
    const around = fc.uint8Array({ maxLength: 200 }).map((bytes) => withMessage(empty, bytes));
    await fc.assert(fc.property(around, decodable), { numRuns: 100 });
    const whole = (await fc.sample(arbitraryObject(type, 4), { numRuns: 1 }))[0]!;
    const good = encodeObject(registry, { apiVersion, kind, ...whole });
    const changed = fc
      .array(fc.tuple(fc.nat(good.length - 1), fc.nat(255)), { minLength: 1, maxLength: 4 })
      .map((changes) => {
        const bytes = Buffer.from(good);
        for (const [at, byte] of changes) bytes[at] = byte;
        return bytes;
      });
    await fc.assert(fc.property(changed, decodable), { numRuns: 200 });
  }
  t.pass();
});

/** Appends a second message to an envelope. A decoder uses only the last message. */
function withMessage(envelope: Uint8Array, message: Uint8Array): Buffer {
  return Buffer.concat([
    envelope,
    Buffer.from([0x12, (message.length & 0x7f) | 0x80, message.length >> 7]),
    message,
  ]);
}

t.test('decodeObject limits the depth and the number of values, and encodeAs limits the depth', async (t) => {
  const schema = registry.kind({
    group: 'apiextensions.k8s.io',
    version: 'v1',
    kind: 'CustomResourceDefinition',
  })!;
  let nested: JsonObject = {};
  for (let depth = 0; depth < 60; depth += 1) nested = { not: nested };
  const version = { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: nested } };
  const deep = encodeAs(registry, schema, { spec: { versions: [version] } });
  const limits = { deepest: 50, maxValues: 1000 };
  t.throws(() => decodeObject(registry, deep, { limits, expected: schema }), { code: 'tooLarge' });
  t.doesNotThrow(() => decodeObject(registry, deep, { expected: schema }));
  let endless: JsonObject = {};
  for (let depth = 0; depth < 300; depth += 1) endless = { not: endless };
  const props = registry.type('io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps')!;
  t.throws(() => encodeAs(registry, props, endless), { code: 'tooLarge' });

  const pods = registry.kind({ group: '', version: 'v1', kind: 'PodList' })!;
  const many = encodeAs(registry, pods, { items: Array.from({ length: 50 }, () => ({})) });
  t.throws(() => decodeObject(registry, many, { limits, expected: pods }), {
    code: 'tooLarge',
    message: /1000 values/,
  });
});

t.test('decodeObject gives the reason for an error', async (t) => {
  const wrong = (bytes: Uint8Array): unknown => {
    try {
      return decodeObject(registry, bytes);
    } catch (error) {
      return (error as Error).message;
    }
  };
  t.match(wrong(Buffer.from('{"kind":"Pod"}')), /does not begin with "k8s" and a zero byte/);
  t.match(wrong(Buffer.from('k8s\0')), /no kind "" in ""/);
  t.match(wrong(Buffer.from('k8s\0\x0a\x0b\x0a\x02v1\x12\x05Thing')), /no kind "Thing" in "v1"/);
  t.match(wrong(Buffer.from('k8s\0\x12\x7f')), /ends in the middle of a field/);
  const pod = encodeObject(registry, { kind: 'Pod', apiVersion: 'v1' });
  t.match(wrong(withMessage(pod, Buffer.from([0x08, 0x01]))), /field metadata has the wrong wire type 0/);
});

t.test('encodeObject names the field with a wrong value, and refuses unknown kinds', async (t) => {
  const pod = (spec: JsonObject): (() => unknown) => {
    return () => encodeObject(registry, { kind: 'Pod', apiVersion: 'v1', spec });
  };
  t.throws(pod({ containers: [{ name: 'a' }, { name: 1 }] }), {
    code: 'wrongType',
    message: 'spec.containers[1].name: must be text, not a value of type number',
  });
  t.throws(pod({ containers: {} }), { message: /^spec\.containers: / });
  t.throws(pod({ nodeSelector: { zone: false } }), { message: /^spec\.nodeSelector\.zone: / });
  t.throws(pod({ priority: 2 ** 31 }), { message: /^spec\.priority: .*from -2147483648 to 2147483647/ });
  t.throws(pod({ activeDeadlineSeconds: 1.5 }), { message: /^spec\.activeDeadlineSeconds: / });
  t.throws(pod({ tolerations: [{ tolerationSeconds: 'x' }] }), {
    message: /^spec\.tolerations\[0\]\.tolerationSeconds: /,
  });
  t.throws(() => encodeObject(registry, { kind: 'Foo', apiVersion: 'ex.io/v1' }), { code: 'unknownKind' });
  t.throws(() => encodeObject(registry, {}), { code: 'unknownKind' });
});

t.test('encodeObject accepts line breaks in base64, and refuses long wrong text quickly', async (t) => {
  const secret = (a: string) => encodeObject(registry, { kind: 'Secret', apiVersion: 'v1', data: { a } });
  t.ok(secret('YW\r\nJj\nZA=\n=\n').equals(secret('YWJjZA==')));
  for (const wrong of ['a', 'YWJjZA', 'YWJjZA=', 'YWJjZA===', 'YW Jj'])
    t.throws(() => secret(wrong), { message: /must be text in base64/ }, wrong);
  // A regular expression that takes quadratic time would need an hour here.
  t.throws(() => secret(`${'\n'.repeat(3_000_000)}!`), { message: /^data\.a: must be text in base64/ });
});

t.test('encodeObject leaves out unknown fields, and keeps map keys such as `__proto__`', async (t) => {
  const plain = encodeObject(registry, { kind: 'ConfigMap', apiVersion: 'v1', data: { a: 'b' } });
  t.ok(
    encodeObject(registry, { kind: 'ConfigMap', apiVersion: 'v1', data: { a: 'b' }, more: 1 }).equals(plain),
  );
  const odd = JSON.parse(
    '{"kind":"ConfigMap","apiVersion":"v1","data":{"__proto__":"x","constructor":"y"}}',
  ) as JsonObject;
  const read = decodeObject(registry, encodeObject(registry, odd));
  t.equal(JSON.stringify(read.data), '{"__proto__":"x","constructor":"y"}');
});

t.test('integers beyond 2⁵³ are kept exactly', async (t) => {
  const generation = 9_007_199_254_740_993n;
  const pod = { kind: 'Pod', apiVersion: 'v1', metadata: { generation } };
  const read = decodeObject(registry, encodeObject(registry, pod));
  t.equal((read.metadata as JsonObject).generation, generation);
});

t.test('an object that is embedded as protobuf is decoded by the kind in its envelope', async (t) => {
  const event = registry.type('io.k8s.apimachinery.pkg.apis.meta.v1.WatchEvent')!;
  const inner = encodeObject(registry, { kind: 'ConfigMap', apiVersion: 'v1', data: { a: 'b' } });
  const raw = Buffer.concat([Buffer.from([0x0a, inner.length]), inner]);
  const message = Buffer.concat([Buffer.from([0x12, raw.length]), raw]);
  const read = decodeObject(registry, withMessage(encodeAs(registry, event, {}), message), {
    expected: event,
  });
  t.has(read.object, { kind: 'ConfigMap', apiVersion: 'v1', data: { a: 'b' } });
});
