/**
 * A barrier is a route that refuses the requests of a protected route which cannot be served. Without it, an
 * open route with a shorter path would answer for them. HAProxy accepts every barrier. Pure.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { failing, type Match, type PathMatch, type Route } from './route.ts';
import { escapeRegex } from './values.ts';

/** @param path may be invalid. The barrier then covers all paths that begin like it. */
export function barrierOf(owner: ApiObject, place: Omit<Match, 'path'>, path: PathMatch): Route {
  const start = literalStart(path.value);
  const isPlain = /^[\w/.~-]{0,4096}$/.test(path.value) && !path.kind.startsWith('regex');
  return {
    owner,
    match: { ...place, path: isPlain ? path : { kind: 'regexStart', value: escapeRegex(start) } },
    targets: [failing(owner.kind === 'Ingress' ? 503 : 500)],
    isProtected: true,
    barrier: { path: path.value },
  };
}

/** Returns a text with which each match of a regular expression begins. */
export function literalStart(pattern: string): string {
  let depth = 0;
  for (const [token] of pattern.matchAll(/\\.|\[(?:\\.|[^\]\\]){0,200}\]|[()|]/g)) {
    depth += Number(token === '(') - Number(token === ')');
    if (token === '|' && depth <= 0) return '';
  }
  const [, start = '', quantifier] = /^\^?([\w/~-]{0,200})([*?{])?/.exec(pattern) ?? [];
  return quantifier ? start.slice(0, -1) : start;
}
