/**
 * Converts quantities (`100m`, `1.5Gi`, `12e6`) to the canonical form of Kubernetes, by the rules of
 * k8s.io/apimachinery/pkg/api/resource: the amount is rounded up to whole nanos, and written with the largest
 * unit that leaves no fraction. A quantity that is canonical already is not changed.
 */
import { binaryUnits, decimalUnits } from '../../../base/quantity-units.ts';

type Format = 'decimalSI' | 'decimalExponent' | 'binarySI';

interface Unit {
  readonly base: 2 | 10;
  readonly exponent: number;
  readonly format: Format;
}

const nano = -9;
/** Numbers of up to this many digits always fit into 64 bits. */
const certainDigits = 18;
const largest = 2n ** 63n - 1n;
/** Text with more characters is refused without parsing it. No real quantity is that long. */
const maxText = 200;
const maxExponent = 6;

const pattern = /^([+-]?)(\d*)(?:\.(\d*))?([eEinumkKMGTP]*[-+]?\d*)$/;

/** Null if the text is not a valid quantity. */
export function canonicalQuantity(text: string): string | null {
  const match = text.length > maxText ? null : pattern.exec(text);
  const unit = match === null ? null : readUnit(match[4]!);
  if (text === '' || match === null || unit === null) return null;
  const whole = match[2]!.replace(/^0+/, '') || '0';
  const fraction = match[3] ?? '';
  const isNegative = match[1] === '-';
  if (isCanonical(whole, fraction, unit)) return text;
  return unit.base === 2
    ? formatBinary(BigInt(whole + fraction) << BigInt(unit.exponent), fraction.length, isNegative)
    : formatDecimal(BigInt(whole + fraction), unit.exponent - fraction.length, unit.format, isNegative, text);
}

function readUnit(suffix: string): Unit | null {
  const decimal = decimalUnits[suffix];
  if (decimal !== undefined) return { base: 10, exponent: decimal, format: 'decimalSI' };
  const binary = binaryUnits[suffix];
  if (binary !== undefined) return { base: 2, exponent: binary, format: 'binarySI' };
  const exponent = /^[eE]([+-]?\d+)$/.exec(suffix)?.[1];
  if (exponent === undefined || exponent.length > maxExponent) return null;
  return { base: 10, exponent: Number(exponent), format: 'decimalExponent' };
}

/** Whether Kubernetes keeps the quantity as it was written. */
function isCanonical(whole: string, fraction: string, { base, exponent }: Unit): boolean {
  if (base === 2) {
    const spare = 15 - whole.length - Math.floor((exponent * 3) / 10) - 1;
    return fraction === '' && spare >= 0 && Number(whole) % 8 !== 0;
  }
  const digits = whole + fraction;
  const scale = exponent - fraction.length;
  const isShort = digits.length <= certainDigits && scale >= nano;
  return isShort && scale % 3 === 0 && !digits.endsWith('000') && !digits.startsWith('0');
}

/** @param amount the quantity is `amount` * 10 ** `scale` */
function formatDecimal(
  amount: bigint,
  scale: number,
  format: Format,
  isNegative: boolean,
  text: string,
): string {
  if (amount === 0n) return '0';
  let [digits, exponent] = roundedUp(amount, scale);
  while (digits % 10n === 0n) {
    digits /= 10n;
    exponent += 1;
  }
  while (exponent % 3 !== 0) {
    digits *= 10n;
    exponent -= 1;
  }
  const number = `${isNegative ? '-' : ''}${digits}`;
  if (format === 'decimalExponent') return exponent === 0 ? number : `${number}e${exponent}`;
  const suffix = Object.keys(decimalUnits).find((unit) => decimalUnits[unit] === exponent);
  // If no unit is large enough, the quantity stays as it was written.
  return suffix === undefined ? text : `${number}${suffix}`;
}

/** Rounds up to whole nanos, so that an amount below one nano does not become zero. */
function roundedUp(amount: bigint, scale: number): readonly [bigint, number] {
  if (scale >= nano || amount === 0n) return [amount, Math.max(scale, nano)];
  const dropped = nano - scale;
  // If rounding would drop more digits than the amount has, the amount is less than one nano.
  if (dropped > String(amount).length) return [1n, nano];
  const divisor = 10n ** BigInt(dropped);
  return [(amount + divisor - 1n) / divisor, nano];
}

/** @param amount the quantity is `amount` / 10 ** `places` */
function formatBinary(amount: bigint, places: number, isNegative: boolean): string {
  const [digits, scale] = roundedUp(amount, -places);
  const unit = 10n ** BigInt(-scale);
  const isWhole = digits % unit === 0n;
  const capped = digits > largest * unit ? largest : digits / unit;
  if (capped < 1024n || (!isWhole && capped !== largest)) {
    return formatDecimal(digits, scale, 'decimalSI', isNegative, '');
  }
  let [number, power] = [capped, 0];
  while (number % 1024n === 0n) {
    number /= 1024n;
    power += 10;
  }
  const suffix = Object.keys(binaryUnits).find((name) => binaryUnits[name] === power) ?? '';
  return `${isNegative ? '-' : ''}${number}${suffix}`;
}
