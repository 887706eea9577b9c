import t from 'tap';
import { fc } from '../../testing/fast-check.ts';
import {
  compareQuantities,
  isWholeQuantity,
  nanosOf,
  roundUpToMilli,
  roundUpToWhole,
  sumInNanos,
} from './quantities.ts';
import { canonicalQuantity } from './schemas/quantity.ts';

t.test('nanosOf returns a quantity in billionths, and 0 for invalid text', async (t) => {
  for (const [quantity, nanos] of [
    ['0', 0n],
    ['1', 1_000_000_000n],
    ['100m', 100_000_000n],
    ['1.5', 1_500_000_000n],
    ['-2', -2_000_000_000n],
    ['1Ki', 1024n * 10n ** 9n],
    ['0.5Gi', 2n ** 29n * 10n ** 9n],
    ['12e6', 12n * 10n ** 15n],
    ['1E', 10n ** 27n],
    ['5n', 5n],
    // Smaller amounts are rounded up to one billionth.
    ['0.0000000001', 1n],
    ['1e-999999', 1n],
    ['', 0n],
    ['no', 0n],
  ] as const) {
    t.equal(nanosOf(quantity), nanos, quantity);
  }
});

t.test('nanosOf quickly returns a very large number for an absurd quantity', async (t) => {
  t.ok(nanosOf('1e999999') > nanosOf('1000E'));
});

t.test('quantities are compared, rounded and added by value, whatever their units', async (t) => {
  t.equal(compareQuantities('1Gi', '1073741824'), 0);
  t.equal(compareQuantities('1G', '1Gi'), -1);
  t.equal(compareQuantities('1', '999m'), 1);
  t.equal(compareQuantities(undefined, '0'), 0);
  t.ok(isWholeQuantity('2'));
  t.notOk(isWholeQuantity('1500m'));
  t.equal(roundUpToWhole('1500m'), 2n);
  t.equal(roundUpToWhole('-1500m'), -2n);
  t.equal(sumInNanos(['1', '500m', undefined]), 1_500_000_000n);
  t.same(roundUpToMilli({ cpu: '1.0005', memory: '1Gi' }), { cpu: '1001m', memory: '1Gi' });
});

t.test('the canonical form of a quantity has the same value', async () => {
  const unit = fc.constantFrom('', 'm', 'k', 'M', 'Ki', 'Mi', 'e3');
  const property = fc.property(fc.nat(10_000), fc.nat(999), unit, (whole, part, suffix) => {
    const quantity = `${whole}.${part}${suffix}`;
    return compareQuantities(quantity, canonicalQuantity(quantity)) === 0;
  });
  await fc.assert(property);
});
