import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import { duplicateFields } from './duplicate-fields.ts';

const duplicatesIn = (text: string) => duplicateFields(text, JSON.parse(text));

t.test('duplicateFields lists the paths of duplicate fields', async (t) => {
  for (const [text, wanted] of [
    ['{}', []],
    ['{"a":1,"b":{"a":2},"c":[{"a":3},{"a":4}]}', []],
    ['{"a":1,"a":2}', ['a']],
    ['{"a":1,"a":2,"a":3}', ['a']],
    ['{"spec":{"x":{"y":1 , "z":2,\n"y" : 3}}}', ['spec.x.y']],
    ['{"c":[{"n":1},[],"s",{"n":1,"m":{},"n":2}]}', ['c[3].n']],
    ['[{"a":1,"a":1}]', ['[0].a']],
    ['{"a":"a","b":"a\\":{,","c":["a","a"]}', []],
    ['{"\\u0061":1,"a":2}', ['a']],
    ['"x"', []],
    ['{"a":":","b":" :"}', []],
    ['{"a":{"x":1,"y":2},"a":{"z":":"}}', ['a']],
    ['{"__proto__":1,"__proto__":2}', ['__proto__']],
  ] as const) {
    t.same(duplicatesIn(text), wanted, text);
  }
  const long = '\\"'.repeat(1_500_000);
  t.same(duplicatesIn(`{"a":"${long}","b":"${long}","a":1}`), ['a']);
  t.equal(duplicatesIn(`{${'"a":1,'.repeat(5000)}"a":1}`).length, 1);
});

t.test('duplicateFields finds none in the output of JSON.stringify', async (t) => {
  await fc.assert(
    fc.property(fc.jsonValue(), fc.constantFrom(undefined, 2), (value, indent) => {
      t.same(duplicatesIn(JSON.stringify(JSON.parse(JSON.stringify(value)), null, indent)), []);
    }),
  );
});
