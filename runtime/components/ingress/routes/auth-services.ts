/**
 * Finds the Service behind each `auth-url`. No name is looked up in DNS, and no address is accepted. So the
 * author of an Ingress can make the node connect only to pods. Pure.
 */

import { standardPorts } from '../declaration.ts';
import type { ExternalAuthFilter } from './access.ts';
import { literalStart } from './barriers.ts';
import { findUpstream, type Objects } from './objects.ts';
import {
  failing,
  filtersOf,
  type PathMatch,
  type Problem,
  type Route,
  type Upstream,
  withFilters,
} from './route.ts';
import { attempt, RouteError } from './values.ts';

type RoutesByHost = ReadonlyMap<string, readonly Route[]>;

export function connectAuthServices(
  routes: readonly Route[],
  objects: Objects,
  problems: Problem[],
): readonly Route[] {
  const byHost = Map.groupBy(
    routes.filter(({ match }) => !match.address),
    ({ match }) => match.host,
  );
  const known = new Map<string, Upstream | RouteError>();
  return routes.map((route) => {
    const filter = filtersOf([route]).find((one) => one.kind === 'externalAuth');
    if (filter === undefined) return route;
    const key = `${route.match.host} ${filter.isTls} ${filter.authority}${filter.path}`;
    const found = known.get(key) ?? attempt(() => findService(filter, route.match.host, byHost, objects));
    known.set(key, found);
    if (found instanceof RouteError) {
      const message = `Its paths answer 503, because auth-url cannot be asked: ${found.message}.`;
      problems.push({ about: route.owner, reason: found.code, message });
      return { ...route, targets: [failing(503)] };
    }
    const connected = { ...filter, upstream: { ...found, isPodsOnly: true } };
    return withFilters(route, (filters) => filters.map((one) => (one === filter ? connected : one)));
  });
}

function findService(
  filter: ExternalAuthFilter,
  ownHost: string,
  byHost: RoutesByHost,
  objects: Objects,
): Upstream {
  const protocol = filter.isTls ? 'https' : 'http';
  const [name = '', port = standardPorts[protocol]] = filter.authority.split(':');
  const [, service, namespace, suffix] =
    /^([\w-]+)\.([\w-]+)(\.svc(\.cluster\.local\.?)?)?$/.exec(name) ?? [];
  const key = `${namespace}/${service}`;
  if (suffix || (service && objects.service(key)))
    return { ...findUpstream(objects, key, Number(port)), protocol };
  const host = name.startsWith('$') ? ownHost : name;
  const [path = ''] = filter.path.split('?');
  const route = byHost
    .get(host)
    ?.find(({ match }) => match.scheme === protocol && mayMatch(match.path, path));
  // If the service's own route is missing, the application's page must not count as consent.
  const isCatchAll = route?.isFallback || (host === ownHost && route?.match.path.value === '');
  const upstream = route && !isCatchAll && isPlain(route) && route.targets[0]?.upstream;
  if (upstream && Number(port) === standardPorts[protocol]) return upstream;
  throw new RouteError(
    'BackendNotFound',
    `this ingress has no plain route for ${host}${path}; add one, or name pods of this cluster as http://SERVICE.NAMESPACE.svc:PORT/PATH`,
  );
}

function mayMatch({ kind, value }: PathMatch, path: string): boolean {
  if (kind === 'exact') return path === value;
  if (kind === 'prefix') return `${path}/`.startsWith(`${value}/`);
  return path.startsWith(kind === 'start' ? value : literalStart(value));
}

/** Whether the route certainly matches, and passes the path on as it is. */
function isPlain(route: Route): boolean {
  const { path, method, headers, query } = route.match;
  if (method || headers || query || path.kind === 'regex') return false;
  if (path.kind === 'regexStart' && literalStart(path.value) !== path.value) return false;
  return !filtersOf([route]).some(({ kind }) => ['rewrite', 'password', 'externalAuth'].includes(kind));
}
