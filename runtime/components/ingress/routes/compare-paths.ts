/** Tells whether a route's path is a deliberate exception to that of a protected route. Pure. */
import * as re2 from 're2js';
import { patternSize } from '../../../kubernetes/apiserver/cel/functions/pattern-size.ts';
import { literalStart } from './barriers.ts';
import type { Match, PathMatch } from './route.ts';
import { anyText, guessPaths } from './sample-paths.ts';

/** A pattern is not run if it is longer than this, with its repetitions written out. */
const maxPatternSize = 1_000;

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

  /** Whether `inner` lies inside of `outer`, and leaves a part of it, judged by samples of both. */
  isException(inner: Match, outer: Match): boolean {
    const samples = this.#samplesOf(inner.path);
    if (!samples.every((sample) => this.#matches(outer.path, sample))) return false;
    if (inner.method || inner.headers || inner.query) return true;
    return this.#samplesOf(outer.path).some((sample) => {
      // A pattern may ignore case, so both are compared in the spelling of the inner path.
      const own = samples[0]!.slice(0, sample.length);
      const path = own.toLowerCase() === sample.toLowerCase() ? own : sample;
      const below = `${path.replace(/\/$/, '')}/${anyText}`;
      const isTaken = this.#matches(inner.path, this.#matches(outer.path, below) ? below : path);
      return !(isTaken ?? below.toLowerCase().startsWith(startOf(inner.path).toLowerCase()));
    });
  }

  /** Returns at least one path: the fixed beginning, if no guess fits. */
  #samplesOf(path: PathMatch): readonly string[] {
    const guesses = isPattern(path) && this.#matches(path, '') !== null ? guessPaths(path.value) : [];
    const samples = guesses.filter((one) => one.startsWith('/') && this.#matches(path, one));
    return samples.length > 0 ? samples : [startOf(path)];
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
