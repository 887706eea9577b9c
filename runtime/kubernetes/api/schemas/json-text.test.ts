import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import { parseJson, stringifyJson } from './json-text.ts';
import type { JsonValue } from './protobuf/json-value.ts';

t.test('64-bit integers stay exact in parseJson and stringifyJson; incomplete text is refused', async (t) => {
  for (const text of [
    '9223372036854775807',
    '-9223372036854775808',
    '{"a":[9007199254740993,1]}',
    '9007199254740991',
    '0.1',
    '"12345678901234567890"',
    '{"a":"9999999999999999","b":1.5}',
  ]) {
    t.equal(stringifyJson(parseJson(text)), text);
  }
  t.equal(parseJson('9007199254740993'), 9007199254740993n);
  t.equal(parseJson('9007199254740991'), 9007199254740991);
  t.throws(() => parseJson('{"a":12345678901234567'), SyntaxError);
});

t.test('parseJson and stringifyJson work like `JSON`, but keep large integers exactly', async (t) => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const text = JSON.stringify(value);
      t.equal(stringifyJson(parseJson(text)), JSON.stringify(JSON.parse(text)));
    }),
  );
  await fc.assert(
    fc.property(fc.array(fc.bigInt({ min: 2n ** 60n, max: 2n ** 63n - 1n })), (values) => {
      t.strictSame(parseJson(stringifyJson(values as JsonValue)), values);
    }),
  );
});
