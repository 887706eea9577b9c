/**
 * The string function `format`, for example `'%s of %d'.format(['a', 2])`. (cel-go, ext/formatting.go) Pure.
 */
import { type Budget, EvaluationError, spendFor } from '../budget.ts';
import { formatDuration, formatTimestamp } from '../times.ts';
import { isKind, itemsOf, type Value } from '../values.ts';
import { formatDouble } from './operators.ts';

const clause = /%(?:%|(?:\.(\d{1,3}))?([sdfexXob]))/g;
const anyClause = /%(?:%|(?:\.\d{1,3})?[sdfexXob])?/g;
const usualPrecision = 6;

export function formatText(pattern: string, values: readonly Value[], budget: Budget): string {
  spendFor(budget, pattern.length);
  const broken = pattern.match(anyClause)?.find((found) => found === '%');
  if (broken !== undefined)
    throw new EvaluationError('could not parse formatting clause: unrecognized formatting clause');
  let next = 0;
  return pattern.replace(clause, (whole, precision: string | undefined, verb: string | undefined) => {
    if (verb === undefined) return whole.slice(1);
    const value = values[next];
    if (value === undefined) throw new EvaluationError(`index ${next} out of range`);
    next += 1;
    const text = formatOne(verb, precision === undefined ? usualPrecision : Number(precision), value, budget);
    spendFor(budget, text.length);
    return text;
  });
}

function formatOne(verb: string, precision: number, value: Value, budget: Budget): string {
  switch (verb) {
    case 's':
      return showText(value, budget);
    case 'd':
      return whole(value, verb).toString();
    case 'f':
      return toFixed(fraction(value, verb), Math.min(precision, 100));
    case 'e':
      return fraction(value, verb)
        .toExponential(Math.min(precision, 100))
        .replace(/e([+-])(\d)$/, 'e$10$2');
    case 'o':
      return whole(value, verb).toString(8);
    case 'b':
      return typeof value === 'boolean' ? (value ? '1' : '0') : whole(value, verb).toString(2);
    default: {
      const hex = hexOf(value, verb);
      return verb === 'X' ? hex.toUpperCase() : hex;
    }
  }
}

/** Rounds an exact half to the even digit, as Go does. */
function toFixed(number: number, precision: number): string {
  const isHalf = Math.abs(number * 2 ** (precision + 1)) % 2 === 1 && precision < 100;
  const cut = isHalf ? number.toFixed(precision + 1).replace(/\.?5$/, '') : '';
  return /[02468]$/.test(cut) ? cut : number.toFixed(precision);
}

function hexOf(value: Value, verb: string): string {
  if (typeof value === 'string') return Buffer.from(value).toString('hex');
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  return whole(value, verb).toString(16);
}

function whole(value: Value, verb: string): bigint {
  if (typeof value === 'bigint') return value;
  if (isKind(value, 'uint')) return value.value;
  throw new EvaluationError(`error during formatting: clause %${verb} takes integers`);
}

function fraction(value: Value, verb: string): number {
  if (typeof value === 'number') return value;
  if (typeof value === 'bigint' || isKind(value, 'uint')) return Number(whole(value, verb));
  throw new EvaluationError(`error during formatting: clause %${verb} takes doubles`);
}

/**
 * Recursion is safe, because each value comes from an object or an expression, and both have a limited depth.
 */
function showText(value: Value, budget: Budget): string {
  // A list can repeat another list, so its text can be far longer than it was expensive.
  const show = (part: Value): string => {
    const text = showText(part, budget);
    spendFor(budget, text.length + 1);
    return text;
  };
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return formatDouble(value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (value === null || typeof value !== 'object') return String(value);
  switch (value.kind) {
    case 'uint':
      return String(value.value);
    case 'timestamp':
      return formatTimestamp(value);
    case 'duration':
      return formatDuration(value);
    case 'list':
      return `[${itemsOf(value).map(show).join(', ')}]`;
    case 'map': {
      const entries = [...value.keys()].map((key) => `${show(key)}: ${show(value.get(key) as Value)}`);
      return `{${entries.sort().join(', ')}}`;
    }
    case 'type':
      return value.name;
    default:
      throw new EvaluationError('error during formatting: no text for this type');
  }
}
