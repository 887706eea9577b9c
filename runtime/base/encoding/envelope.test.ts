import t from 'tap';
import { fc } from '../../testing/fast-check.ts';
import { decodeEnvelope, EnvelopeError, encodeEnvelope } from './envelope.ts';

t.test('decodeEnvelope returns the value that was passed to encodeEnvelope', async (t) => {
  const leaf = fc.oneof(fc.string(), fc.integer(), fc.boolean(), fc.constant(null), fc.uint8Array());
  const value = fc.dictionary(
    fc.string().filter((key) => key !== '$bytes' && key !== '__proto__'),
    fc.oneof(leaf, fc.array(leaf)),
  );
  await fc.assert(
    fc.property(value, (input) => t.same(plain(decodeEnvelope(encodeEnvelope(input))), plain(input))),
  );
});

t.test('decodeEnvelope throws EnvelopeError for bytes that are not an envelope', async (t) => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      try {
        decodeEnvelope(bytes);
      } catch (error) {
        t.ok(error instanceof EnvelopeError);
      }
    }),
  );
});

t.test('decodeEnvelope refuses a byte string that reaches past the end', async (t) => {
  const whole = encodeEnvelope({ data: new Uint8Array(10) });
  t.throws(() => decodeEnvelope(whole.subarray(0, whole.length - 1)), { name: 'EnvelopeError' });
});

t.test('decodeEnvelope does not let a member named __proto__ change the prototype', async (t) => {
  const json = Buffer.from('{"__proto__":{"polluted":true}}');
  const header = Buffer.alloc(4);
  header.writeUInt32BE(json.length);
  const decoded = decodeEnvelope(Buffer.concat([header, json])) as { polluted?: boolean };
  t.equal(decoded.polluted, undefined);
});

/** Makes byte strings, and objects without a prototype, comparable by their content. */
function plain(value: unknown): unknown {
  return JSON.parse(
    JSON.stringify(value, (_, v) => (v instanceof Uint8Array ? Buffer.from(v).toString('hex') : v)),
  );
}
