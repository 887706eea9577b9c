/**
 * Routes are ordered by the length of their text, which says little about a pattern. This file keeps an
 * earlier route from taking the requests of a protected one, unless it is an exception to that one. Pure.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isPattern, PathComparer, startOf } from './compare-paths.ts';
import { checksOf, otherSpellings } from './guard-hosts.ts';
import { failing, type Match, type Problem, type Route, titleOf } from './route.ts';

/** The limits for one object: pairs of routes that are looked at, and those that may overlap. */
const maxPairs = 4_000_000;
const maxOverlaps = 10_000;
const solverPath = /^\/\.well-known\/acme-challenge\/[\w-]+$/;

interface Entry {
  readonly route: Route;
  readonly start: string;
  readonly checks: readonly string[];
}

interface Context {
  readonly paths: PathComparer;
  readonly problems: Problem[];
  readonly spent: Map<ApiObject, { pairs: number; overlaps: number }>;
}

/** @param routes in their final order */
export function guardOverlaps(routes: readonly Route[], problems: Problem[]): readonly Route[] {
  const context = { paths: new PathComparer(), problems, spent: new Map() };
  // Both kinds of wildcard have the same rank. Any other host that comes earlier is an exception.
  const byHost = Map.groupBy(
    routes,
    ({ match }) => `${match.address} ${match.scheme} ${match.host.replace('**', '*')}`,
  );
  const guarded = new Map([...byHost.values()].flatMap((ofHost) => guardHost(ofHost, context)));
  return routes.map((route) => guarded.get(route) ?? route);
}

function guardHost(routes: readonly Route[], context: Context): readonly (readonly [Route, Route])[] {
  if (!routes.some(({ isProtected }) => isProtected)) return [];
  const later: Entry[] = [];
  const laterPatterns: Entry[] = [];
  const laterPlain = new Map<string, readonly Entry[]>();
  return routes.toReversed().map((route) => {
    const { path } = route.match;
    const entry = { route, start: startOf(path).toLowerCase(), checks: checksOf(route) };
    // An exact path, the token of an ACME solver, or a longer plain path, is always an exception.
    const isExact = path.kind === 'exact' || solverPath.test(path.value);
    const equal = laterPlain.get(path.value) ?? [];
    const candidates = isExact ? [equal] : isPattern(path) ? [later] : [equal, laterPatterns];
    const guarded = reachesPods(route) ? guardRoute(entry, candidates, context) : route;
    // A default backend asks only for the requests that no other route takes.
    if (route.isProtected && !(route.isFallback && path.value === '')) {
      later.push(entry);
      if (isPattern(path)) laterPatterns.push(entry);
      else laterPlain.set(path.value, [...equal, entry]);
    }
    return [route, guarded];
  });
}

function guardRoute(entry: Entry, candidates: readonly (readonly Entry[])[], context: Context): Route {
  const { route } = entry;
  const { paths, problems } = context;
  const report = (reason: string, message: string) => problems.push({ about: route.owner, reason, message });
  const overlaps = findOverlaps(entry, candidates, context);
  if (overlaps === null) {
    report(
      'TooManyOverlaps',
      'Some paths answer 503, because too many patterns overlap protected paths; use fewer patterns.',
    );
    return { ...route, targets: [failing(503)] };
  }
  const [yielded, refuses]: [Match[], Match[]] = [[], []];
  for (const other of overlaps.filter(({ match }) => !paths.isException(route.match, match))) {
    // The other route must not get requests that need this route's protection too.
    const yields =
      other.match.host === route.match.host &&
      (!route.isProtected || paths.isException(other.match, route.match));
    (yields ? yielded : refuses).push((otherSpellings(other)[0] ?? other).match);
    const outcome = yields ? 'go there' : 'answer 503; make one path a part of the other';
    report(
      'ProtectedOverlap',
      `The ${titleOf(other.owner)} protects ${placeOf(other.match)}, so requests that match both objects ${outcome}.`,
    );
  }
  return yielded.length + refuses.length === 0
    ? route
    : { ...route, yieldsTo: yielded.map(({ path }) => path), refuses };
}

/** Returns the routes that may overlap this one, and have a protection that it lacks. Null above a limit. */
function findOverlaps(
  { route: { owner }, start, checks }: Entry,
  candidates: readonly (readonly Entry[])[],
  context: Context,
): readonly Route[] | null {
  const spent = context.spent.get(owner) ?? { pairs: 0, overlaps: 0 };
  context.spent.set(owner, spent);
  for (const { length } of candidates) spent.pairs += length;
  if (spent.pairs > maxPairs) return null;
  const overlaps = candidates
    .flat()
    .filter((other) => other.start.startsWith(start) || start.startsWith(other.start))
    // A barrier may cover other paths of its own Ingress, which have the same protection.
    .filter((other) => !(other.route.barrier && other.route.owner === owner && owner.kind === 'Ingress'))
    .filter((other) => !reachesPods(other.route) || other.checks.some((one) => !checks.includes(one)));
  spent.overlaps += overlaps.length;
  return spent.overlaps > maxOverlaps ? null : overlaps.map(({ route }) => route);
}

function reachesPods({ targets }: Route): boolean {
  return targets.some(({ upstream }) => upstream);
}

function placeOf({ host, path }: Match): string {
  return host.replace('**', '*') + (path.value.slice(0, 100) || '/');
}
