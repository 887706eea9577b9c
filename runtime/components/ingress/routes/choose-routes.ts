/** Orders the routes of all objects, and settles their conflicts. Pure. */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { type ClientDemand, protectionOf } from './guard-hosts.ts';
import { oldestFirst } from './objects.ts';
import { failing, filtersOf, type Problem, type Route, titleOf } from './route.ts';

export function chooseRoutes(
  routesOf: ReadonlyMap<ApiObject, readonly Route[]>,
  demandsOf: ReadonlyMap<ApiObject, readonly ClientDemand[]>,
  problems: Problem[],
): readonly Route[] {
  const chosen = new Map<string, Route>();
  const all = oldestFirst([...routesOf.keys()]).flatMap((owner) => routesOf.get(owner) ?? []);
  const originals = new Set(all.filter(({ barrier }) => !barrier).map(placeOf));
  for (const { route } of all
    .map((route) => ({ route, rank: rankOf(route) }))
    .sort((one, other) => byPrecedence(one.rank, other.rank))) {
    const { owner, match, isFallback, barrier } = route;
    if (barrier && isFallback && originals.has(placeOf(route))) continue;
    const key = JSON.stringify(match);
    const winner = chosen.get(key);
    if (winner === undefined) chosen.set(key, route);
    if (winner === undefined || winner.owner === owner) continue;
    // A default backend that still serves its own hosts has lost nothing that matters.
    if (
      isFallback &&
      (barrier || routesOf.get(owner)?.some((one) => one.match.host !== '' || !one.isFallback))
    )
      continue;
    const rival = titleOf(winner.owner);
    const cause = `${rival} already serves ${match.host.replace('**', '*')}${match.path.value || '/'}; change the host or the path in one of them`;
    const isExposed = route.isProtected && !isFallback && !hasProtectionOf(winner, route, demandsOf);
    if (isExposed)
      chosen.set(key, { ...winner, isProtected: true, targets: barrier ? route.targets : [failing(503)] });
    const message = `The ${cause}.${isExposed ? ' Until then the path is refused, because that route lacks the same protection.' : ''}`;
    problems.push({ about: owner, reason: 'RouteConflict', rival, message });
  }
  return [...chosen.values()];
}

function hasProtectionOf(
  winner: Route,
  loser: Route,
  demandsOf: ReadonlyMap<ApiObject, readonly ClientDemand[]>,
): boolean {
  // The filters of a route that fails do not show which protection it needs.
  const fails = (route: Route) => filtersOf([route]).some(({ kind }) => kind === 'fail');
  if (!winner.isProtected || (fails(loser) && !fails(winner))) return false;
  // Client certificates become filters later.
  const [offered, needed] = [winner, loser].map(({ owner }) => {
    const check = demandsOf.get(owner)?.[0]?.check;
    return check && JSON.stringify([check.authorities, check.revoked, check.isOptional, check.subject]);
  });
  return protectionOf(winner) === protectionOf(loser) && (!needed || offered === needed);
}

/** Equal for the barrier of a canary and the route that the canary copies. */
function placeOf({ match: { address, scheme, host, path }, barrier }: Route): string {
  return `${address} ${scheme} ${host} ${barrier?.path ?? path.value}`;
}

/** The order of Gateway API, which includes that of Ingress. Equal routes keep their order. */
function byPrecedence(first: readonly number[], second: readonly number[]): number {
  return second.map((value, index) => value - first[index]!).find((difference) => difference !== 0) ?? 0;
}

function rankOf({
  match: { host, path, method, headers = [], query = [] },
  isFallback,
  barrier,
}: Route): readonly number[] {
  return [
    /^\w/.test(host),
    host.replaceAll('*', '').length,
    path.kind === 'exact',
    (barrier?.path ?? path.value).length,
    path.kind === 'prefix',
    method !== undefined,
    headers.length,
    query.length,
    !isFallback,
  ].map(Number);
}
