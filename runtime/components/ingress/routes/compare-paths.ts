/** Tells whether a route's path is a deliberate exception to that of a protected route. Pure. */
import * as re2 from 're2js';
import { patternSize } from '../../../kubernetes/apiserver/cel/functions/pattern-size.ts';
import { literalStart } from './barriers.ts';
import type { Match, PathMatch } from './route.ts';

/** A pattern is not run if it is longer than this, with its repetitions written out. */
const maxPatternSize = 1_000;
/** Stands for any segment that no pattern names. */
const anySegment = '~';

export function isPattern({ kind }: PathMatch): boolean {
  return kind === 'regex' || kind === 'regexStart';
}

/** Returns the text with which all matching paths begin. */
export function startOf(path: PathMatch): string {
  return (isPattern(path) ? literalStart(path.value) : path.value) || '/';
}

/** Compiles each pattern once. RE2 runs them, so that none can block the agent. */
export class PathComparer {
  readonly #compiled = new Map<string, re2.RE2JS | null>();

  /** Whether `inner` begins inside of `outer`, and leaves a part of it. False in case of doubt. */
  isException(inner: Match, outer: Match): boolean {
    const [start, outerStart] = [startOf(inner.path), startOf(outer.path)];
    const first = isPattern(inner.path) && start.endsWith('/') ? start + anySegment : start;
    if (!this.#matches(outer.path, first)) return false;
    if (inner.method || inner.headers || inner.query) return true;
    if (outer.path.kind === 'exact') return false;
    // A pattern may ignore case, so both are compared in the spelling of the inner path.
    const common = start.slice(0, outerStart.length);
    const takesAll = this.#matches(inner.path, `${common.replace(/\/$/, '')}/${anySegment}`);
    return takesAll === null ? start.length > outerStart.length + 1 : !takesAll;
  }

  /** Null for a pattern that cannot be run, such as one with a lookahead. */
  #matches({ kind, value }: PathMatch, path: string): boolean | null {
    if (kind === 'exact') return path === value;
    if (kind === 'prefix') return `${path}/`.startsWith(`${value}/`);
    if (kind === 'start') return path.startsWith(value);
    const pattern = kind === 'regex' ? `^(?:${value})$` : `(?i)^(?:${value})`;
    if (!this.#compiled.has(pattern)) this.#compiled.set(pattern, compile(pattern));
    return this.#compiled.get(pattern)?.matcher(path).find() ?? null;
  }
}

function compile(pattern: string): re2.RE2JS | null {
  if (!(patternSize(pattern) <= maxPatternSize)) return null;
  try {
    return re2.RE2JS.compile(pattern);
  } catch {
    return null;
  }
}
