/** Tells whether a route's path is a deliberate exception to that of a protected route. Pure. */
import * as re2 from 're2js';
import { patternSize } from '../../../kubernetes/apiserver/cel/functions/pattern-size.ts';
import { literalStart } from './barriers.ts';
import type { Match, PathMatch } from './route.ts';

/** A pattern is not run if it is longer than this, with its repetitions written out. */
const maxPatternSize = 1_000;

/** Stands for any text that no pattern names. */
const anyText = '~';

const tokens = /\(\?i\)|\((?:\?:|\?P?<\w+>)?|\\.|\[(?:\\.|[^\]\\]){0,200}\]|(?:[*+?]|\{\d+,?\d*\})\??|./g;
const maxCharacters = 1_000;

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

/**
 * Guesses paths that a regular expression matches. The caller must check the guesses. The first guess takes
 * the first alternatives. The second takes the last ones, and nothing optional.
 */
function guessPaths(pattern: string): readonly string[] {
  return [guess(pattern, true), guess(pattern, false)];
}

function guess(pattern: string, isFirst: boolean): string {
  /** For each open group its alternatives, and for each of those its parts. */
  const groups: string[][][] = [[[]]];
  const close = () =>
    groups
      .pop()!
      .at(isFirst ? 0 : -1)!
      .join('');
  const parts = () => groups.at(-1)!.at(-1)!;
  for (const [token] of pattern.matchAll(tokens)) {
    if (['(?i)', '^', '$'].includes(token)) continue;
    if (token.startsWith('(')) groups.push([[]]);
    else if (token === '|') groups.at(-1)!.push([]);
    else if (/^([*+?]|\{.)/.test(token)) {
      const times = token.startsWith('?') ? Number(isFirst) : Number(/\d{1,3}/.exec(token) ?? 1);
      parts().push((parts().pop() ?? '').slice(0, maxCharacters).repeat(times));
    } else {
      const text = token === ')' && groups.length > 1 ? close() : characterOf(token);
      parts().push(text);
    }
  }
  return close().slice(0, maxCharacters);
}

function characterOf(token: string): string {
  if (/^(\.|\[\^|\\[DSW])/.test(token)) return anyText;
  if (/^\[?\\[dw]/.test(token)) return '0';
  return token.replace(/^\[?\\?/, '').charAt(0);
}
