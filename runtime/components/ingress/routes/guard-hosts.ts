/** Keeps visitors from reaching a protected path through another route of its host. Pure. */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Ingress } from '../../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import { accessKinds, type ClientCheck } from './access.ts';
import type { Annotations } from './annotation-values.ts';
import { startOf } from './compare-paths.ts';
import { hostsOf } from './ingress-paths.ts';
import { controllerAnnotations, mayRestrict } from './protections.ts';
import {
  failing,
  filtersOf,
  type PathGuard,
  type PathMatch,
  type Problem,
  type Route,
  titleOf,
  withFilters,
} from './route.ts';

export interface ClientDemand {
  readonly owner: ApiObject;
  readonly host: string;
  /** Null if it cannot be applied. */
  readonly check: ClientCheck | null;
}

/**
 * As in ingress-nginx, a client certificate is demanded for a whole host.
 * @param demands the oldest first
 */
export function demandClientCertificates(
  routes: readonly Route[],
  demands: readonly ClientDemand[],
  problems: Problem[],
): readonly Route[] {
  const byHost = Map.groupBy(demands, ({ host }) => host);
  return routes.map((route) => {
    const {
      owner,
      match: { host },
    } = route;
    const [first] = byHost.get(host) ?? [];
    if (first === undefined) return route;
    const own = byHost.get(host)?.find((one) => one.owner === owner);
    const cause = `${titleOf(first.owner)} demands client certificates for ${host}`;
    const { check } = own ?? first;
    if (check && check.authorities === first.check?.authorities && check.revoked === first.check.revoked)
      return withFilters({ ...route, isProtected: true }, (filters) => [
        { kind: 'clientCertificate', host, ...check },
        ...filters,
      ]);
    if (own?.check !== null) {
      const advice = first.check ? 'name the same CA in both' : 'correct that Ingress';
      problems.push({
        about: owner,
        reason: 'ClientCertificateConflict',
        message: `Its paths answer 503: the ${cause}; ${advice}.`,
      });
    }
    return { ...route, isProtected: true, targets: [failing(503)] };
  });
}

/** In nginx, a `server-snippet` also restricts the paths of the host's other Ingresses. */
export function closedHosts(problems: readonly Problem[]): readonly ClientDemand[] {
  const hasSnippet = ({ metadata }: ApiObject): boolean =>
    Object.entries(controllerAnnotations(metadata.annotations as Annotations)).some(
      (one) => /\/server-snippets?$/.test(one[0]) && mayRestrict(one),
    );
  return problems
    .filter(({ about, reason }) => reason === 'UnsupportedProtection' && hasSnippet(about))
    .flatMap(({ about }) => hostsOf(about as Ingress).map((host) => ({ owner: about, host, check: null })));
}

export function closeHosts(
  routes: readonly Route[],
  closed: readonly ClientDemand[],
  problems: Problem[],
): readonly Route[] {
  const closers = new Map(closed.map(({ host, owner }) => [host, owner]));
  return routes.map((route) => {
    const { owner, match } = route;
    const closer = closers.get(match.host);
    if (closer === undefined || closer === owner || owner.kind !== 'Ingress') return route;
    const cause = `the server-snippet of the ${titleOf(closer)} may restrict the whole host; correct that Ingress`;
    problems.push({
      about: owner,
      reason: 'UnsupportedProtection',
      message: `Its paths answer 503: ${cause}.`,
    });
    return { ...route, isProtected: true, targets: [failing(503)] };
  });
}

/**
 * An application may read `/open/..%2Fadmin` as `/admin`. So a route is guarded if its host has a protection
 * that the route lacks. A route for many hosts is also guarded if its Service has one.
 */
export function guardPaths(routes: readonly Route[]): readonly Route[] {
  const servicesOf = ({ targets }: Route) => targets.flatMap(({ upstream }) => upstream?.service ?? []);
  const protections = new Map<string, Set<string>>();
  const parts = new Map<string, ProtectedPart[]>();
  for (const route of routes.filter(({ isProtected }) => isProtected)) {
    const part = { route, start: looseStartOf(route.match.path), checks: checksOf(route) };
    for (const key of [route.match.host, ...servicesOf(route)]) {
      protections.set(key, (protections.get(key) ?? new Set<string>()).add(protectionOf(route)));
      if (!parts.has(key)) parts.set(key, []);
      if (route.match.path.value.length > 1) parts.get(key)!.push(part);
    }
  }
  return routes.flatMap((route) => {
    const [{ host }, services] = [route.match, servicesOf(route)];
    const keys = [host, ...(/^\w/.test(host) ? [] : services)];
    const isWeaker = keys.some((key) => {
      const found = protections.get(key);
      return found !== undefined && (found.size > 1 || !route.isProtected || !found.has(protectionOf(route)));
    });
    const guarded =
      isWeaker && services.length > 0
        ? withFilters(route, (filters) => [
            guardOf(
              route,
              keys.flatMap((key) => parts.get(key) ?? []),
            ),
            ...filters,
          ])
        : route;
    return route.isProtected ? [guarded, ...otherSpellings(guarded)] : guarded;
  });
}

interface ProtectedPart {
  readonly route: Route;
  readonly start: string;
  readonly checks: readonly string[];
}

/** A route for one exact path is a deliberate exception. So is a protected one that differs only in case. */
function guardOf(route: Route, parts: readonly ProtectedPart[]): PathGuard {
  const { address, scheme, path } = route.match;
  const [start, checks] = [looseStartOf(path), checksOf(route)];
  const isTwin = (other: PathMatch) =>
    route.isProtected && other.value.toLowerCase() === path.value.toLowerCase();
  const found = (path.kind === 'exact' ? [] : parts)
    .filter((other) => other.start.startsWith(start) || start.startsWith(other.start))
    .filter((other) => other.checks.length === 0 || other.checks.some((one) => !checks.includes(one)))
    .map((other) => other.route)
    .filter(({ match }) => match.address === address && match.scheme === scheme && !isTwin(match.path))
    .map((other) => ({
      host: other.match.host,
      path: other.match.path,
      exactly: (otherSpellings(other)[0] ?? other).match.path,
    }));
  return {
    kind: 'guardPath',
    protectedPaths: [...new Map(found.map((one) => [JSON.stringify(one), one])).values()],
  };
}

/** Returns the text with which all spellings of a path begin, apart from their case. */
function looseStartOf(path: PathMatch): string {
  return startOf(path)
    .replace(/[^\w/-].*/s, '')
    .replace(/\/$/, '')
    .toLowerCase();
}

/** Equal for routes that admit the same visitors. A host has only one CA. */
export function protectionOf(route: Route): string {
  return checksOf(route).join();
}

/** Returns a text for each check that a visitor must pass. */
export function checksOf(route: Route): readonly string[] {
  return (
    filtersOf([route])
      .filter(({ kind }) => accessKinds.includes(kind))
      // The realm is only the title of the browser's dialog.
      .map((one) => (one.kind === 'password' ? { ...one, realm: '' } : one))
      .map((one) =>
        JSON.stringify(one.kind === 'clientCertificate' ? [one.host, one.isOptional, one.subject] : one),
      )
  );
}

/** Normalization keeps `/a:b`, `/a%3Ab` and `/a%3ab` apart, but applications do not. */
export function otherSpellings(route: Route): readonly Route[] {
  const { kind, value } = route.match.path;
  if (kind === 'regex' || kind === 'regexStart' || /^[\w./~-]*$/.test(value)) return [];
  const pattern = value.replace(/%([\da-f]{2})|[^\w/]/gi, (text, encoded?: string) => {
    const hex = encoded ?? text.charCodeAt(0).toString(16);
    return `(?:\\x${hex}|(?i)%${hex})`;
  });
  const ending = { exact: '', prefix: '(/.*)?', start: '.*' }[kind];
  return [{ ...route, match: { ...route.match, path: { kind: 'regex', value: pattern + ending } } }];
}
