/** Joins the routes of all objects into one table, and settles their conflicts. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { textEntriesAt } from '../../../kubernetes/api/objects/read-path.ts';
import { isOwnGateway, isOwnIngress } from '../classes.ts';
import { type Objects, oldestFirst } from './objects.ts';
import { type GatewayState, readGateway } from './read-gateway.ts';
import { type HttpRouteState, readHttpRoute } from './read-http-route.ts';
import { readIngress } from './read-ingress.ts';
import { type HostCertificate, type Problem, type Route, type RoutingTable, titleOf } from './route.ts';
import { attempt, RouteError } from './values.ts';

export interface RoutePlan extends RoutingTable {
  readonly gateways: readonly GatewayState[];
  readonly httpRoutes: readonly HttpRouteState[];
  readonly problems: readonly Problem[];
}

export function planRoutes(objects: Objects): RoutePlan {
  const problems: Problem[] = [];
  const routesOf = new Map<ApiObject, readonly Route[]>();
  const certificatesOf = new Map<ApiObject, readonly HostCertificate[]>();
  const report = (about: ApiObject, errors: readonly (RouteError | null)[]): void => {
    for (const error of errors)
      if (error) problems.push({ about, reason: error.code, message: `${error.message}.` });
  };
  for (const ingress of objects.ingresses.filter((one) => isOwnIngress(one, objects.ingressClasses))) {
    const read = readIngress(ingress, objects);
    routesOf.set(ingress, read.routes);
    certificatesOf.set(ingress, read.certificates);
    problems.push(...read.problems);
  }
  const gateways = objects.gateways
    .filter((one) => isOwnGateway(one, objects.gatewayClasses))
    .map((one) => readGateway(one, objects));
  for (const { gateway, refusal, listeners } of gateways) {
    certificatesOf.set(
      gateway,
      listeners.flatMap(({ certificates }) => certificates),
    );
    report(gateway, [refusal, ...listeners.flatMap((one) => [one.refusal, one.badReference])]);
  }
  const httpRoutes = objects.httpRoutes.flatMap((route) => {
    const state = attempt(() => readHttpRoute(route, gateways, objects));
    if (state instanceof RouteError) {
      report(route, [state]);
      return [];
    }
    routesOf.set(route, state.routes);
    report(route, [...state.parents.map(({ refusal }) => refusal), ...state.badReferences]);
    return state;
  });
  return {
    routes: guardProtectedHosts(chooseRoutes(routesOf, problems)),
    certificates: chooseCertificates(certificatesOf, problems),
    challenges: textEntriesAt(objects.challenges, 'data').filter((entry) =>
      entry.every((text) => /^[\w.-]{1,512}$/.test(text)),
    ),
    gateways,
    httpRoutes,
    problems: [...new Map(problems.map((one) => [titleOf(one.about) + one.message, one])).values()],
  };
}

function chooseRoutes(
  routesOf: ReadonlyMap<ApiObject, readonly Route[]>,
  problems: Problem[],
): readonly Route[] {
  const chosen = new Map<string, Route>();
  const all = oldestFirst([...routesOf.keys()]).flatMap((owner) => routesOf.get(owner) ?? []);
  for (const route of all.toSorted(byPrecedence)) {
    const { owner, match, isFallback } = route;
    const key = JSON.stringify(match);
    const winner = chosen.get(key);
    if (winner === undefined) chosen.set(key, route);
    else if (winner.owner !== owner) {
      // A default backend that still serves its own hosts has lost nothing that matters.
      if (isFallback && routesOf.get(owner)?.some((one) => one.match.host !== '' || !one.isFallback))
        continue;
      const place = `${match.host.replace('**', '*')}${match.path.value || '/'}`;
      problems.push({
        about: owner,
        reason: 'RouteConflict',
        rival: titleOf(winner.owner),
        message: `The ${titleOf(winner.owner)} already serves ${place}; change the host or the path in one of them.`,
      });
    }
  }
  return [...chosen.values()];
}

/** The order of Gateway API, which includes that of Ingress. Equal routes keep their order. */
function byPrecedence(one: Route, other: Route): number {
  const [first, second] = [rankOf(one), rankOf(other)];
  return second.map((value, index) => value - first[index]!).find((difference) => difference !== 0) ?? 0;
}

function rankOf({
  match: { host, path, method, headers = [], query = [] },
  isFallback,
}: Route): readonly number[] {
  return [
    /^\w/.test(host),
    host.replaceAll('*', '').length,
    path.kind === 'exact',
    path.value.length,
    path.kind === 'prefix',
    method !== undefined,
    headers.length,
    query.length,
    !isFallback,
  ].map(Number);
}

/** An application may read `/open/..%2Fadmin` as `/admin`, which would evade the protection of that path. */
function guardProtectedHosts(routes: readonly Route[]): readonly Route[] {
  const isProtected = ({ targets }: Route) =>
    targets.some(({ filters }) => filters.some(({ kind }) => kind === 'allow' || kind === 'deny'));
  const hosts = new Set(routes.filter(isProtected).map(({ match }) => match.host));
  return routes.map((route) => {
    if (!hosts.has(route.match.host) || isProtected(route)) return route;
    const guard = { kind: 'refuseEncodedSlash' } as const;
    return {
      ...route,
      targets: route.targets.map((target) => ({ ...target, filters: [guard, ...target.filters] })),
    };
  });
}

function chooseCertificates(
  certificatesOf: ReadonlyMap<ApiObject, readonly HostCertificate[]>,
  problems: Problem[],
): readonly HostCertificate[] {
  const chosen = new Map<string, HostCertificate>();
  for (const about of oldestFirst([...certificatesOf.keys()]))
    for (const certificate of certificatesOf.get(about) ?? []) {
      const { host, pem } = certificate;
      const winner = chosen.get(host);
      if (winner === undefined) chosen.set(host, certificate);
      else if (winner.pem !== pem && host !== '')
        problems.push({
          about,
          reason: 'CertificateConflict',
          message: `${host} already has the certificate of the ${titleOf(winner.owner)}; name only one Secret for this host.`,
        });
    }
  return [...chosen.values()];
}
