/** Splits the target of a request into its path and its query. Pure. */
import type { HttpRequest } from './exchange.ts';

export function splitTarget(target: string): Required<Pick<HttpRequest, 'path' | 'query' | 'rawQuery'>> {
  const at = target.indexOf('?');
  const rawQuery = at < 0 ? '' : target.slice(at + 1);
  return { path: at < 0 ? target : target.slice(0, at), query: new URLSearchParams(rawQuery), rawQuery };
}
