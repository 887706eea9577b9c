/**
 * Gives an unquoted YAML value the type that Compose gives it. Compose mixes YAML 1.1 and 1.2: `0644` is
 * octal and `1_000` is a number, but `yes` and `22:22` are text. Pure.
 */
import { type Origin, type ScalarNode, scalarNode } from '../tree.ts';

const integer = /^([-+]?)(0x[\da-f]+|0o[0-7]+|0b[01]+|0[0-7]*|[1-9]\d*)$/i;
const fraction = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i;
/** Longer values are text. No 64-bit number needs this many characters. */
const maxNumberCharacters = 400;

export function readPlainScalar(written: string, origin: Origin): ScalarNode {
  if (/^(~|null|Null|NULL|)$/.test(written)) return scalarNode(null, origin);
  if (/^(true|True|TRUE)$/.test(written)) return scalarNode(true, origin);
  if (/^(false|False|FALSE)$/.test(written)) return scalarNode(false, origin);
  const converted = convertNumber(written);
  if (converted === undefined) return scalarNode(written, origin);
  return { ...scalarNode(Number(converted), origin), spelling: { written, converted } };
}

/** Returns the number as Compose prints it; undefined if the text is no number. */
function convertNumber(written: string): string | undefined {
  if (!/^[-+.\d]/.test(written) || written.length > maxNumberCharacters) return undefined;
  const compact = written.replaceAll('_', '');
  const [, sign, digits] = integer.exec(compact) ?? [];
  if (digits !== undefined) {
    const whole = BigInt(digits.replace(/^0(?=\d)/, '0o')) * (sign === '-' ? -1n : 1n);
    if (whole >= -(2n ** 63n) && whole < 2n ** 64n) return String(whole);
  }
  const value = Number(compact);
  if (!fraction.test(compact) || !Number.isFinite(value)) return undefined;
  const size = Math.abs(value);
  if (size === 0 || (size >= 1e-4 && size < 1e6)) return String(value);
  return value.toExponential().replace(/(?<=e[-+])(?=\d$)/, '0');
}
