import assert from 'node:assert/strict';
import t from 'tap';
import { fc } from '../../../../testing/fast-check.ts';
import { readGenerated, typesFile } from '../generated-files.ts';
import { stringifyJson } from '../json-text.ts';
import { Registry } from '../registry.ts';
import { arbitraryObject } from '../testing/arbitrary-object.ts';
import { decodeObject, encodeObject } from './codec.ts';
import { isObject, type JsonObject, type JsonValue } from './json-value.ts';
import { convertDirectly, roundTrip } from './round-trip.ts';

const registry = new Registry(readGenerated(typesFile).toString('utf8'));
const objectsOfKinds = registry.kinds().flatMap((name) => {
  const type = registry.kind(name);
  const head = { kind: name.kind, apiVersion: [name.group, name.version].filter(Boolean).join('/') };
  return type === null
    ? []
    : [arbitraryObject(type, 5).map((object): JsonObject => ({ ...head, ...object }))];
});

/** Returns the result and its text, which shows the order of the properties, or the error message. */
function outcome(convert: () => JsonObject): unknown {
  try {
    const object = convert();
    return [object, stringifyJson(object)];
  } catch (error) {
    return String(error);
  }
}

function assertSameAsCodec(object: JsonObject): void {
  assert.deepEqual(
    outcome(() => roundTrip(registry, object)),
    outcome(() => decodeObject(registry, encodeObject(registry, object))),
  );
}

/** Follows one path into the value, which `steps` chooses, and replaces what it finds at the end. */
function replaced(value: JsonValue, [step, ...steps]: readonly number[], by: JsonValue): JsonValue {
  if (step === undefined) return by;
  if (Array.isArray(value) && value.length > 0)
    return value.with(step % value.length, replaced(value[step % value.length], steps, by));
  if (!isObject(value)) return by;
  const names = Object.keys(value);
  const name = names[step % names.length];
  return name === undefined ? by : { ...value, [name]: replaced(value[name] ?? null, steps, by) };
}

t.test('roundTrip gives the same result as the codec for objects of every kind', async (t) => {
  for (const objects of objectsOfKinds)
    await fc.assert(fc.property(objects, assertSameAsCodec), { numRuns: 10 });
  t.pass();
});

t.test('roundTrip gives the same result or error as the codec for unusual values', async (t) => {
  const numbers = [-0, -1, 0.5, 2 ** 31, 2 ** 32, 2 ** 53, 5n, 2n ** 63n, Number.NaN];
  const texts = ['', '\ud800', 'YR==\n', '0.5Gi', '0001-01-01T00:00:00Z', '2026-01-02T03:04:05.6+01:00'];
  const others = [null, false, [], [null], {}, { a: null }, { '\udc00': 'a' }, { b: '', 2: '', 10: '' }];
  const unusual = fc.constantFrom<JsonValue>(...numbers, ...texts, ...others);
  const steps = fc.array(fc.nat(), { minLength: 1, maxLength: 6 });
  const check = (object: JsonObject, path: number[], by: JsonValue): void =>
    assertSameAsCodec(replaced(object, path, by) as JsonObject);
  await t.resolves(
    fc.assert(fc.property(fc.oneof(...objectsOfKinds), steps, unusual, check), { numRuns: 5_000 }),
  );
});

t.test('roundTrip treats times and quantities like the codec', async (t) => {
  const times = [
    '2026-02-28T23:59:59Z',
    '2026-02-29T00:00:00Z',
    '2028-02-29T00:00:00Z',
    '2026-12-31T24:00:00Z',
  ];
  const quantities = ['1', ' 1000m', '1.5Gi', '1e3', '12345678901234567890123', '0.0000000001', '', 'x'];
  const objects = [
    ...times.map((creationTimestamp) => ({ metadata: { creationTimestamp } })),
    ...quantities.map((cpu) => ({ spec: { overhead: { cpu } } })),
  ];
  for (const object of objects)
    t.doesNotThrow(() => assertSameAsCodec({ kind: 'Pod', apiVersion: 'v1', ...object }));
});

t.test('an ordinary pod is converted without the codec', async (t) => {
  const container = { name: 'a', ports: [{ containerPort: 80 }], resources: { limits: { cpu: 0.5 } } };
  const metadata = { name: 'a', creationTimestamp: '2026-01-02T03:04:05Z', labels: { app: 'a' } };
  const pod = { kind: 'Pod', apiVersion: 'v1', metadata, spec: { containers: [container] } };
  t.strictSame(convertDirectly(registry, pod), decodeObject(registry, encodeObject(registry, pod)));
});
