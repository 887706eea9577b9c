/** Joins the routes of all objects into one table, and settles their conflicts. Pure. */

import { isIPv4 } from 'node:net';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { className, classOf, controllerName, isOwnGateway, isOwnIngress } from '../../ingress-api/classes.ts';
import { connectAuthServices } from './auth-services.ts';
import { chooseRoutes } from './choose-routes.ts';
import { haveSameIssuer } from './default-secrets.ts';
import { addressProblems, planEntrances } from './entrances.ts';
import {
  type ClientDemand,
  closedHosts,
  closeHosts,
  demandClientCertificates,
  guardPaths,
} from './guard-hosts.ts';
import { guardOverlaps } from './guard-overlaps.ts';
import { guardWildcards } from './guard-wildcards.ts';
import { securedHostsOf } from './ingress-paths.ts';
import { covers, findKeyPair, type Objects, oldestFirst } from './objects.ts';
import { type GatewayState, readGateway } from './read-gateway.ts';
import { type HttpRouteState, readHttpRoute } from './read-http-route.ts';
import { barriersOf, readIngress } from './read-ingress.ts';
import {
  type HostCertificate,
  type Problem,
  type Route,
  type RoutingTable,
  titleOf,
  withFilters,
} from './route.ts';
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
  const ingresses = objects.ingresses.filter((one) => isOwnIngress(one, objects.ingressClasses));
  const demandsOf = new Map<ApiObject, readonly ClientDemand[]>();
  for (const ingress of objects.ingresses) {
    const missing = missingClassOf(ingress, objects);
    if (missing) routesOf.set(ingress, barriersOf(ingress, true));
    report(ingress, [missing]);
  }
  for (const ingress of ingresses) {
    const read = readIngress(ingress, objects);
    demandsOf.set(ingress, read.demands);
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
  problems.push(...addressProblems(gateways));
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
  const demands = oldestFirst(ingresses).flatMap((one) => demandsOf.get(one) ?? []);
  const connected = connectAuthServices(chooseRoutes(routesOf, demandsOf, problems), objects, problems);
  const closed = closedHosts(problems);
  const checked = demandClientCertificates(connected, demands, problems);
  const guarded = closeHosts(guardPaths(guardOverlaps(checked, problems)), closed, problems);
  const secured = redirectToHttps(guarded, ingresses);
  return {
    routes: guardWildcards(secured, [...closed, ...demands], problems),
    certificates: chooseCertificates(certificatesOf, objects, problems),
    entrances: planEntrances(objects),
    challenges: Object.entries(objects.challenges?.data ?? {}).filter((entry) =>
      entry.every((text) => /^[\w.-]{1,512}$/.test(text)),
    ),
    gateways,
    httpRoutes,
    problems: [...new Map(problems.map((one) => [titleOf(one.about) + one.message, one])).values()],
  };
}

function missingClassOf(
  ingress: Objects['ingresses'][number],
  { ingressClasses }: Objects,
): RouteError | null {
  const name = classOf(ingress);
  if (!name || name === className || ingressClasses.some(({ metadata }) => metadata.name === name))
    return null;
  return new RouteError(
    'UnknownClass',
    `Trivet does not serve it, because the IngressClass ${JSON.stringify(name.slice(0, 253))} does not exist; name the class ${className}, or create that class with the controller ${controllerName}`,
  );
}

/** One Ingress with `tls` secures the whole host. The solver of cert-manager must answer in plain HTTP. */
function redirectToHttps(routes: readonly Route[], ingresses: Objects['ingresses']): readonly Route[] {
  const own = new Map<ApiObject, ReadonlySet<string>>(
    ingresses.map((one) => [one, new Set(securedHostsOf(one))]),
  );
  const shared = new Set([...own.values()].flatMap((hosts) => [...hosts]));
  return routes.map((route) => {
    const {
      owner,
      match: { host, path },
      redirectsToHttps,
    } = route;
    const isApart = host === '' || path.value.startsWith('/.well-known/acme-challenge');
    const hasTls = (isApart ? own.get(owner) : shared)?.has(host);
    return redirectsToHttps === 'always' || (redirectsToHttps === 'withTls' && hasTls)
      ? withFilters(route, (filters) => [{ kind: 'requireHttps' }, ...filters])
      : route;
  });
}

/** A certificate that is valid for the host wins, and then the oldest object. */
function chooseCertificates(
  certificatesOf: ReadonlyMap<ApiObject, readonly HostCertificate[]>,
  objects: Objects,
  problems: Problem[],
): readonly HostCertificate[] {
  const offers = oldestFirst([...certificatesOf.keys()]).flatMap((about) =>
    (certificatesOf.get(about) ?? []).map((certificate) => {
      const { names, expiresAt, isEcdsa } = findKeyPair(objects, keyOf(certificate.owner));
      const isValid = expiresAt > objects.now && names.some((name) => covers(name, certificate.host));
      return { about, isValid, certificate: { ...certificate, isEcdsa } };
    }),
  );
  const chosen = new Map<string, HostCertificate>();
  for (const { about, certificate } of offers.sort(
    (one, other) => Number(other.isValid) - Number(one.isValid),
  )) {
    const { host, pem } = certificate;
    const winner = chosen.get(host);
    if (winner === undefined) chosen.set(host, certificate);
    else if (winner.pem !== pem && host !== '' && !haveSameIssuer(winner.owner, certificate.owner))
      problems.push({
        about,
        reason: 'CertificateConflict',
        message: `${host} already has the certificate of the ${titleOf(winner.owner)}; name only one Secret for this host.`,
      });
  }
  // A certificate for all hosts also serves the addresses that it has, unless an object names those.
  for (const { certificate } of offers.filter((one) => one.certificate.host === '')) {
    const { names, expiresAt } = findKeyPair(objects, keyOf(certificate.owner));
    for (const host of expiresAt > objects.now ? names : [])
      if (isIPv4(host) && !chosen.has(host)) chosen.set(host, { ...certificate, host });
  }
  return [...chosen.values()];
}
