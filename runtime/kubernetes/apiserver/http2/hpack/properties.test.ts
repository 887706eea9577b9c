/** Seeded property tests of the decoder. */
import assert from 'node:assert/strict';
import t from 'tap';
import { fc } from '../../../../testing/fast-check.ts';
import { Http2Error } from '../frames.ts';
import { HeaderDecoder } from './decoder.ts';
import { encodeHeaders } from './encoder.ts';

const wide = { maxHeaderBytes: 100_000, maxHeaderFields: 100 };
const firstDynamic = 0x80 + 62;
const indexedLiteral = (value: string) => [0x40, 1, 0x61, value.length, ...Buffer.from(value)];

t.test('HeaderDecoder reads what encodeHeaders has written', async (t) => {
  const headers = fc.dictionary(
    fc.stringMatching(/^x-[a-z]+$/),
    fc.nat(400).map((length) => 'ä'.repeat(length)),
  );
  const property = fc.property(headers, (sent) => {
    const fields = new HeaderDecoder(wide).decode(encodeHeaders(200, sent, 'today'));
    assert.deepEqual(
      fields?.slice(1, -1).map(({ name, value }) => [name, value]),
      Object.entries(sent),
    );
  });
  await t.resolves(fc.assert(property, { numRuns: 1_000 }));
});

t.test('the table holds exactly the newest fields that fit', async (t) => {
  const lengths = fc.array(fc.nat(126), { maxLength: 64, size: 'max' });
  const property = fc.property(lengths, (all) => {
    const decoder = new HeaderDecoder(wide);
    for (const length of all) decoder.decode(Buffer.from(indexedLiteral('x'.repeat(length))));
    let bytes = 0;
    for (const [age, length] of all.toReversed().entries()) {
      bytes += 33 + length;
      const read = () => decoder.decode(Buffer.from([firstDynamic + age]))?.[0]?.value.length;
      if (bytes <= 4096) assert.equal(read(), length);
      else assert.throws(read, Http2Error);
    }
  });
  await t.resolves(fc.assert(property, { numRuns: 500 }));
});

t.test('any blocks yield fields within the limits, or a compression error', async (t) => {
  const huffman = fc.uint8Array().map((bytes) => [0x41, 0x80 + bytes.length, ...bytes]);
  const part = fc.oneof(
    fc.string().map(indexedLiteral),
    fc.constant([firstDynamic]),
    huffman,
    fc.array(fc.nat(255)),
  );
  const outcomes = new Set<string>();
  const property = fc.property(fc.array(fc.array(part, { maxLength: 5 })), (blocks) => {
    const decoder = new HeaderDecoder({ maxHeaderBytes: 120, maxHeaderFields: 3 });
    try {
      for (const parts of blocks) {
        const fields = decoder.decode(Buffer.from(parts.flat()));
        outcomes.add(fields === null ? 'too large' : 'decoded');
        assert.ok((fields ?? []).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) <= 120);
      }
    } catch (error) {
      if (!(error instanceof Http2Error)) throw error;
      outcomes.add(error.code);
    }
  });
  await fc.assert(property, { numRuns: 5_000 });
  t.same([...outcomes].sort(), ['compression', 'decoded', 'too large']);
});
