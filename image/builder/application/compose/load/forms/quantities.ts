/** Rules for numbers, sizes, durations and file modes. Each also takes text, which a variable gives. Pure. */
import { type Node, refuse, scalarNode } from '../tree.ts';
import type { Rule } from './rules.ts';

const decimal = String.raw`(?:\d+(?:\.\d*)?|\.\d+)`;
const numberPattern = new RegExp(`^\\+?${decimal}(e[-+]?\\d+)?$`, 'i');
const sizePattern = new RegExp(`^(${decimal}) ?(?:([kmgtp])(?:i?b)?|b)?$`, 'i');
const durationPart = new RegExp(`(${decimal})(ns|us|µs|μs|ms|s|m|h|d|w)`, 'gy');
const nanoseconds: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  μs: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3600e9,
  d: 86_400e9,
  w: 604_800e9,
};

export const wholeNumber = quantity('a whole number, 0 or more', (text) =>
  /^\+?\d+$/.test(text) ? Number(text) : undefined,
);

export const number = quantity('a number, such as 0.5', (text) =>
  numberPattern.test(text) ? Number(text) : undefined,
);

/** Converts to bytes. All units are powers of 1024. Docker takes -1 for "no limit", which is also 0. */
export const size = quantity('a size, such as 512m or 2g', (text) => {
  if (text === '-1') return 0;
  const [, amount, unit] = sizePattern.exec(text) ?? [];
  const power = unit === undefined ? 0 : 'kmgtp'.indexOf(unit.toLowerCase()) + 1;
  return amount === undefined ? undefined : Math.floor(Number(amount) * 1024 ** power);
});

/** Converts to seconds. */
export const duration = quantity('a duration with a unit, such as 30s or 1m30s', (text) => {
  if (text === '0') return 0;
  let [total, length] = [0, 0];
  for (const [part, amount, unit] of text.matchAll(durationPart)) {
    total += Number(amount) * nanoseconds[unit!]!;
    length += part.length;
  }
  return length > 0 && length === text.length ? Math.round(total) / 1e9 : undefined;
});

/** A text is octal. A number is taken as YAML reads it, so `0440` is octal and `288` is not. */
export const fileMode = quantity('a file mode, such as 0440', (text, node) => {
  if (node.kind === 'scalar' && typeof node.value === 'number')
    return /^\d+$/.test(text) ? node.value : undefined;
  return /^(0o)?[0-7]+$/.test(text) ? Number.parseInt(text.replace('0o', ''), 8) : undefined;
});

function quantity(expected: string, parse: (text: string, node: Node) => number | undefined): Rule {
  return (node) => {
    const value = node.kind === 'scalar' ? parse(String(node.value), node) : undefined;
    if (value !== undefined && value <= Number.MAX_SAFE_INTEGER) return scalarNode(value, node.origin);
    throw refuse(node.origin, `must be ${expected}${node.origin.hasVariables ? '; check its variable' : ''}`);
  };
}
