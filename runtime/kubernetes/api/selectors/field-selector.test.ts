import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import { matchesFields, parseFieldSelector, requiredValue } from './field-selector.ts';
import { SelectorError } from './label-selector.ts';

const fields: Readonly<Record<string, string>> = { 'metadata.name': 'a', 'spec.nodeName': 'n,1' };
function selects(text: string): boolean {
  return matchesFields(parseFieldSelector(text), (field) => fields[field] ?? '');
}

t.test('matchesFields compares a selector with an object', async (t) => {
  for (const text of [
    '',
    'metadata.name=a',
    'metadata.name==a',
    'metadata.name!=b',
    'spec.nodeName=n\\,1',
    'x=',
    'metadata.name=a,x!=y',
  ]) {
    t.ok(selects(text), text);
  }
  for (const text of ['metadata.name=b', 'metadata.name!=a', 'x=y', 'metadata.name=a,x=y'])
    t.notOk(selects(text), text);
});

t.test('requiredValue returns the value that a selector requires', async (t) => {
  t.equal(requiredValue(parseFieldSelector('a=b,metadata.name=c'), 'metadata.name'), 'c');
  t.equal(requiredValue(parseFieldSelector('metadata.name!=c'), 'metadata.name'), null);
});

t.test('parseFieldSelector names the part that is invalid, and accepts escaped characters', async (t) => {
  for (const [text, message] of [
    ['nonsense', "invalid selector: 'nonsense'; can't understand 'nonsense'"],
    ['x=1,b,a', "invalid selector: 'x=1,b,a'; can't understand 'a'"],
    ['a=b=c', 'invalid field selector: unescaped character in value: 61'],
    ['a=\\b', 'invalid field selector: invalid escape sequence: \\b'],
    ['a=b\\', 'invalid field selector: invalid escape sequence: \\'],
  ] as const) {
    t.throws(() => parseFieldSelector(text), { name: 'SelectorError', message });
  }
  t.same(parseFieldSelector('a!b=c'), [{ field: 'a!b', equal: true, value: 'c' }]);
  t.same(parseFieldSelector('a=b\\=c\\\\'), [{ field: 'a', equal: true, value: 'b=c\\' }]);
});

t.test('parseFieldSelector unescapes values, and throws nothing but SelectorError', async (t) => {
  await fc.assert(
    fc.property(fc.string(), (value) => {
      const escaped = value.replace(/[\\,=]/g, '\\$&');
      t.same(parseFieldSelector(`f=${escaped}`), [{ field: 'f', equal: true, value }]);
    }),
  );
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('a', '=', '!', ',', '\\', '=='), { maxLength: 12 }), (pieces) => {
      try {
        parseFieldSelector(pieces.join(''));
      } catch (error) {
        if (!(error instanceof SelectorError)) throw error;
      }
    }),
  );
});
