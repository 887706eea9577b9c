/** Regular expressions with Go's syntax, run by RE2: the time grows linearly with the text. Pure. */
import { RE2JS } from 're2js';
import { messageOf } from '../../../../base/message-of.ts';
import { type Budget, EvaluationError, spend } from '../budget.ts';
import type { FunctionTable } from '../signature.ts';
import { list, type Value } from '../values.ts';

/**
 * Limit on the length of a pattern, in characters, because a compiled pattern takes more memory than its
 * text. Nobody writes longer patterns by hand.
 */
const maxPatternLength = 10_000;

export type Pattern = ReturnType<typeof RE2JS.compile>;

/** A cache of compiled patterns, because the same few patterns are used again and again. */
const patternCache = new Map<string, Pattern>();
const maxCachedPatterns = 200;

/** @returns the error message if the pattern is invalid */
export function compilePattern(text: string): Pattern | string {
  const known = patternCache.get(text);
  if (known !== undefined) return known;
  if (text.length > maxPatternLength) return 'error parsing regexp: expression too large';
  try {
    const pattern = RE2JS.compile(text);
    const [oldest] = patternCache.keys();
    if (patternCache.size >= maxCachedPatterns && oldest !== undefined) patternCache.delete(oldest);
    patternCache.set(text, pattern);
    return pattern;
  } catch (error) {
    return messageOf(error);
  }
}

/** Whether the pattern matches anywhere in the text. */
export function matchesPattern(pattern: Pattern, text: string): boolean {
  return pattern.matcher(text).find();
}

/**
 * Compiles the pattern, and charges the budget for one match. The cost is proportional to text
 * length times pattern length, as in kube-apiserver, because the time of RE2 grows with this product.
 */
function patternFor(pattern: string, text: string, budget: Budget): Pattern {
  spend(budget, Math.ceil((text.length / 10 + 1) * Math.ceil(pattern.length / 4)));
  const compiled = compilePattern(pattern);
  if (typeof compiled === 'string') throw new EvaluationError(compiled);
  return compiled;
}

function findAll(text: string, pattern: Pattern, most: bigint): Value {
  const found: Value[] = [];
  const matcher = pattern.matcher(text);
  while ((most < 0n || BigInt(found.length) < most) && matcher.find()) found.push(matcher.group() ?? '');
  return list(found);
}

function matches(args: readonly Value[], budget: Budget): boolean {
  const [text, pattern] = args as [string, string];
  return matchesPattern(patternFor(pattern, text, budget), text);
}

export const regex: FunctionTable = {
  'string.matches(string): bool': matches,
  '::matches(string, string): bool': matches,
  'string.find(string): string': (args, budget) => {
    const [text, pattern] = args as [string, string];
    const matcher = patternFor(pattern, text, budget).matcher(text);
    return matcher.find() ? (matcher.group() ?? '') : '';
  },
  'string.findAll(string): list<string>': (args, budget) => {
    const [text, pattern] = args as [string, string];
    return findAll(text, patternFor(pattern, text, budget), -1n);
  },
  'string.findAll(string, int): list<string>': (args, budget) => {
    const [text, pattern, most] = args as [string, string, bigint];
    return findAll(text, patternFor(pattern, text, budget), most);
  },
};
