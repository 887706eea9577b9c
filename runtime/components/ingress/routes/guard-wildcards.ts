/**
 * A request that no route of its own host takes goes on to the wildcards. If the whole host is protected, it
 * gets copies of those routes with that protection. Pure.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ClientDemand } from './guard-hosts.ts';
import { failing, type Problem, type Route, wildcardOf, withFilters } from './route.ts';

/** The matches that are copied for the hosts of one Ingress. Further hosts refuse such requests. */
const maxCopies = 5_000;

/** @param demands the first one for a host counts */
export function guardWildcards(
  routes: readonly Route[],
  demands: readonly ClientDemand[],
  problems: Problem[],
): readonly Route[] {
  const wildcards = Map.groupBy(
    routes.filter(({ match }) => !/^\w/.test(match.host)),
    ({ match }) => match.host,
  );
  const copies: (readonly [original: Route, copy: Route])[] = [];
  const spent = new Map<ApiObject, number>();
  for (const demand of new Map(demands.toReversed().map((one) => [one.host, one])).values()) {
    const { owner, host } = demand;
    const originals = widerHosts(host).flatMap((one) => wildcards.get(one) ?? []);
    const count = originals.reduce(
      (sum, { yieldsTo = [], refuses = [] }) => sum + 1 + yieldsTo.length + refuses.length,
      spent.get(owner) ?? 0,
    );
    spent.set(owner, count);
    if (count <= maxCopies) copies.push(...originals.map((route) => [route, copyOf(route, demand)] as const));
    else {
      copies.push(...refusals(originals, demand));
      const message =
        'Its hosts answer 503 for the paths of wildcards, because there are too many; name fewer hosts.';
      problems.push({ about: owner, reason: 'TooManyOverlaps', message });
    }
  }
  const byOriginal = Map.groupBy(copies, ([original]) => original);
  return routes.flatMap((route) => [...(byOriginal.get(route) ?? []).map(([, copy]) => copy), route]);
}

function widerHosts(host: string): readonly string[] {
  const domains = [...host.matchAll(/\./g)].map(({ index }) => `**${host.slice(index)}`);
  return [wildcardOf(host), ...domains, ''].filter((one) => one !== host);
}

function copyOf(route: Route, { owner, host, check }: ClientDemand): Route {
  const copy = { ...route, match: { ...route.match, host }, isProtected: true, copiedFor: owner };
  if (check === null) return { ...copy, targets: [failing(503)] };
  return withFilters(copy, (filters) =>
    filters.toSpliced(Number(filters[0]?.kind === 'requireHttps'), 0, {
      kind: 'clientCertificate',
      host,
      ...check,
    }),
  );
}

/** Returns a route that refuses all paths of the host, for the place before each wildcard's first route. */
function refusals(originals: readonly Route[], { owner, host }: ClientDemand) {
  const firsts = new Map(
    originals
      .toReversed()
      .map((route) => [`${route.match.address} ${route.match.scheme} ${route.match.host}`, route]),
  );
  return [...firsts.values()].map((first): readonly [Route, Route] => {
    const { address, scheme } = first.match;
    const match = { ...(address && { address }), scheme, host, path: { kind: 'prefix', value: '' } } as const;
    return [first, { owner, match, targets: [failing(503)], copiedFor: owner }];
  });
}
