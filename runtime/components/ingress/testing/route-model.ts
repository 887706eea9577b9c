/** Says which route of a table gets a request. `protected-paths.test.ts` compares it with HAProxy. */
import { failing, type PathMatch, type Route, type Target } from '../routes/route.ts';

export interface ModelRequest {
  readonly host: string;
  readonly path: string;
}

export function matchesHost(pattern: string, host: string): boolean {
  const [, stars, rest = ''] = /^(\**)(.*)/.exec(pattern) ?? [];
  if (!stars) return rest === '' || rest === host;
  return stars === '**' ? host.endsWith(rest) : host.slice(host.indexOf('.')) === rest;
}

export function matchesPath({ kind, value }: PathMatch, path: string): boolean {
  switch (kind) {
    case 'exact':
      return path === value;
    case 'prefix':
      return path === value || path.startsWith(`${value}/`);
    case 'start':
      return path.startsWith(value);
    case 'regex':
      return new RegExp(`^(?:${value})$`).test(path);
    case 'regexStart':
      return new RegExp(`^(?:${value})`, 'i').test(path);
  }
}

/** For plain HTTP, and routes without further conditions. Null if no route matches. */
export function routeRequest(
  routes: readonly Route[],
  { host, path }: ModelRequest,
): { readonly route: Route; readonly target: Target } | null {
  const fits = (one: Route['match']) => matchesHost(one.host, host) && matchesPath(one.path, path);
  for (const route of routes) {
    if (route.match.scheme !== 'http' || !fits(route.match)) continue;
    if (route.refuses?.some(fits)) return { route, target: failing(503) };
    if (!route.yieldsTo?.some((one) => matchesPath(one, path))) return { route, target: route.targets[0]! };
  }
  return null;
}

/** Whether the target redirects the request to the spelling of a protected path. Knows only plain paths. */
export function isRespelled({ filters }: Target, { host, path }: ModelRequest): boolean {
  const stem = (text: string): string => text.toLowerCase().replace(/\/$/, '');
  return filters
    .flatMap((filter) => (filter.kind === 'guardPath' ? filter.protectedPaths : []))
    .filter((one) => matchesHost(one.host, host) && !matchesPath(one.exactly, path))
    .some(({ path: { kind, value } }) => {
      const loose = kind === 'start' && value.endsWith('/') ? 'prefix' : kind;
      return !kind.startsWith('regex') && matchesPath({ kind: loose, value: stem(value) }, stem(path));
    });
}
