import t from 'tap';
import { compare, nothingExpected, Record } from './expectation.ts';
import { counterOf, textOf } from './values.ts';

/**
 * Times are given as lengths of the disk's write log. At 10, the node answered with a=1. At 20, a=5 was
 * tried, and at 30 it was acknowledged. At 35, a=6 was tried, and at 50, b=7; neither was acknowledged.
 */
function exampleRecord(): Record {
  const record = new Record({ identity: 'me', allowed: new Map([['a', [1, 2]]]) });
  record.found('me', new Map([['a', 1]]), 10);
  record.tried('a', 5, 20);
  record.acknowledged('a', 5, 30);
  record.tried('a', 6, 35);
  record.tried('b', 7, 50);
  return record;
}

t.test(
  'Record expects the last write acknowledged before a cut, allows later attempts, and counts acknowledged writes',
  async (t) => {
    const record = exampleRecord();
    const allowedAt = (at: number) => Object.fromEntries(record.expectAfter(at).allowed);
    t.same(allowedAt(9), { a: [1, 2] }, 'before the node answered: the earlier expectation');
    t.same(allowedAt(25), { a: [1, 5], b: [0] });
    t.same(allowedAt(32), { a: [5], b: [0] });
    t.same(allowedAt(60), { a: [5, 6], b: [0, 7] });
    t.equal(record.acknowledgedBefore(29), 0);
    t.equal(record.acknowledgedBefore(30), 1);
  },
);

t.test('compare reports lost, older and unknown values, and another identity', async (t) => {
  const expected = exampleRecord().expectAfter(60);
  t.same(compare(expected, 'me', new Map([['a', 6]])), []);
  t.same(
    compare(
      expected,
      'me',
      new Map([
        ['a', 5],
        ['b', 7],
      ]),
    ),
    [],
  );
  t.match(compare(expected, 'me', new Map([['a', 1]])), [
    /a holds write 1, but write 5 was acknowledged \(tried later: 6\)/,
  ]);
  t.match(compare(expected, 'me', new Map()), [/a holds nothing, but write 5 was acknowledged/]);
  t.match(
    compare(
      expected,
      'me',
      new Map([
        ['a', 5],
        ['c', 8],
      ]),
    ),
    [/c has a value, but nobody wrote this key/],
  );
  t.match(compare(expected, 'me', new Map([['a', Number.NaN]])), [/a holds a value that nobody wrote/]);
  t.match(compare(expected, 'you', new Map([['a', 5]])), [/came back as you, but it was me/]);
  t.same(compare(nothingExpected, 'anybody', new Map()), []);
});

t.test('counterOf accepts only a complete value of the right key', async (t) => {
  const text = textOf('a', 12);
  t.equal(counterOf('a', text), 12);
  t.equal(counterOf('b', text), null);
  t.equal(counterOf('a', text.slice(0, -1)), null);
  t.equal(counterOf('a', ''), null);
});
