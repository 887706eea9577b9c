/**
 * Computes with quantities such as `100m` and `1.5Gi`. `runtime/kubernetes/api/schemas/quantity.ts` has their
 * canonical form. (k8s.io/apimachinery/pkg/api/resource) Pure.
 */
import { binaryUnits, decimalUnits } from '../../base/quantity-units.ts';
import { canonicalQuantity } from './schemas/quantity.ts';

export type Quantities = Readonly<Record<string, string>>;

const nanosOfOne = 10n ** 9n;
const nanosOfMilli = 10n ** 6n;
/**
 * Larger exponents are clamped to this value. The clamped quantity still exceeds every real resource, but is
 * small enough for fast arithmetic.
 */
const maxExponent = 40;

const pattern =
  /^([+-]?)(\d{0,100})(?:\.(\d{0,100}))?(?:(Ki|Mi|Gi|Ti|Pi|Ei)|([numkMGTPE]?)|[eE]([+-]?\d{1,6}))$/;

/** Returns the quantity in billionths, rounded away from zero; 0 if the text is not a quantity. */
export function nanosOf(quantity: unknown): bigint {
  const match = pattern.exec(String(quantity ?? ''));
  if (match === null) return 0n;
  const [, sign, whole = '', fraction = '', binary, decimal = '', scientific] = match;
  const digits = BigInt(`0${whole}${fraction}`);
  const places = -fraction.length;
  const amount =
    binary === undefined
      ? scaled(digits, places + (scientific === undefined ? decimalUnits[decimal]! : Number(scientific)) + 9)
      : scaled(digits << BigInt(binaryUnits[binary]!), places + 9);
  return sign === '-' ? -amount : amount;
}

export function compareQuantities(a: unknown, b: unknown): number {
  const difference = nanosOf(a) - nanosOf(b);
  return difference < 0n ? -1 : difference > 0n ? 1 : 0;
}

/** Whether the quantity is a whole number. */
export function isWholeQuantity(quantity: string): boolean {
  return nanosOf(quantity) % nanosOfOne === 0n;
}

/** Returns the quantity as a whole number, rounded away from zero like Go's `Value`. */
export function roundUpToWhole(quantity: string): bigint {
  return roundedUp(nanosOf(quantity), nanosOfOne) / nanosOfOne;
}

/** Rounds quantities away from zero to whole thousandths. */
export function roundUpToMilli(quantities: Quantities): Quantities {
  return Object.fromEntries(
    Object.entries(quantities).map(([name, quantity]) => {
      const nanos = nanosOf(quantity);
      if (nanos % nanosOfMilli === 0n) return [name, quantity];
      return [name, canonicalQuantity(`${roundedUp(nanos, nanosOfMilli) / nanosOfMilli}m`) ?? quantity];
    }),
  );
}

export function sumInNanos(quantities: readonly unknown[]): bigint {
  return quantities.reduce<bigint>((sum, quantity) => sum + nanosOf(quantity), 0n);
}

function scaled(digits: bigint, exponent: number): bigint {
  if (exponent >= 0) return digits * 10n ** BigInt(Math.min(exponent, maxExponent));
  // With a lower exponent, the amount is less than a billionth, because the text can have no more than 200
  // digits. Round it up.
  if (exponent < -220) return digits === 0n ? 0n : 1n;
  const divisor = 10n ** BigInt(-exponent);
  return (digits + divisor - 1n) / divisor;
}

/** Rounds away from zero, like Go. */
function roundedUp(nanos: bigint, unit: bigint): bigint {
  const rest = nanos % unit;
  if (rest === 0n) return nanos;
  return nanos > 0n ? nanos - rest + unit : nanos - rest - unit;
}

/** Writes an amount in billionths as a quantity with a decimal unit. */
export function writeQuantity(nanos: bigint): string {
  return canonicalQuantity(`${nanos}n`) ?? '0';
}
