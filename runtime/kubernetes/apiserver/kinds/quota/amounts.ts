/**
 * Adds quantities as Go does. The first nonzero quantity decides whether the sum has a binary unit, such as
 * `Mi`. (k8s.io/apiserver/pkg/quota/v1) Pure.
 */
import { binaryUnits } from '../../../../base/quantity-units.ts';
import { nanosOf, type Quantities } from '../../../api/quantities.ts';
import { canonicalQuantity } from '../../../api/schemas/quantity.ts';

const nanosOfOne = 10n ** 9n;
const descendingUnits = Object.keys(binaryUnits).toReversed();

export function addQuantities(a: Quantities, b: Quantities): Quantities {
  return combine(a, b, (first, second) => format(nanosOf(first) + nanosOf(second), unitOf(first, second)));
}

/**
 * Returns `a` minus `b` for each name in `a`. A name is left out unless its quantity in `a` is the larger
 * one.
 */
export function moreThan(a: Quantities, b: Quantities): Quantities {
  const more = Object.entries(a).flatMap(([name, quantity]) => {
    const nanos = nanosOf(quantity) - nanosOf(b[name]);
    return nanos > 0n ? [[name, format(nanos, unitOf(quantity, quantity))] as const] : [];
  });
  return Object.fromEntries(more);
}

/** Returns the larger quantity for each name. */
export function maxQuantities(a: Quantities, b: Quantities): Quantities {
  return combine(a, b, (first, second) => (nanosOf(second) > nanosOf(first) ? second : first));
}

export function sumQuantities(all: readonly Quantities[]): Quantities {
  return all.reduce(addQuantities, {});
}

/** Rounds up to a whole number, as Kubernetes does for storage. */
export function wholeQuantity(quantity: string): string {
  const nanos = nanosOf(quantity);
  if (nanos % nanosOfOne === 0n) return quantity;
  return format((nanos / nanosOfOne + 1n) * nanosOfOne, unitOf(quantity, quantity));
}

function combine(a: Quantities, b: Quantities, both: (first: string, second: string) => string): Quantities {
  const result: Record<string, string> = { ...a };
  for (const [name, quantity] of Object.entries(b)) {
    const first = Object.hasOwn(result, name) ? result[name] : undefined;
    result[name] = first === undefined ? quantity : both(first, quantity);
  }
  return result;
}

function unitOf(first: string, second: string): 'binary' | 'decimal' {
  const withUnit = nanosOf(first) === 0n ? second : first;
  return withUnit.endsWith('i') ? 'binary' : 'decimal';
}

function format(nanos: bigint, unit: 'binary' | 'decimal'): string {
  const whole = nanos / nanosOfOne;
  if (unit === 'decimal' || nanos % nanosOfOne !== 0n) return canonicalQuantity(`${nanos}n`) ?? '0';
  const index = descendingUnits.findIndex((_, at) => whole % 1024n ** BigInt(6 - at) === 0n);
  if (whole === 0n || index < 0) return String(whole);
  return `${whole / 1024n ** BigInt(6 - index)}${descendingUnits[index]}`;
}
