/** The routing table: plain data between the users' objects and HAProxy's configuration. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import type { AccessFilter } from './access.ts';
import type { Upstream } from './upstream.ts';

export type { Upstream };

export const schemes = ['http', 'https'] as const;
export type Scheme = (typeof schemes)[number];

export interface RoutingTable {
  /** The first route that matches a request gets it. */
  readonly routes: readonly Route[];
  readonly certificates: readonly HostCertificate[];
  /** Default: all addresses are alike, and admit everybody. */
  readonly entrances?: readonly Entrance[];
  /** The answers to ACME's HTTP-01 challenges. */
  readonly challenges: readonly (readonly [token: string, answer: string])[];
}

export interface Entrance {
  /** A Gateway's own address, or '' for all others. */
  readonly address: string;
  /** The ranges of its visitors; null admits everybody. */
  readonly sources: readonly string[] | null;
}

export interface Route {
  readonly owner: ApiObject;
  readonly match: Match;
  /** They share the requests by their weights. At least one. */
  readonly targets: readonly Target[];
  /** A default backend, which yields to a route with the same match. */
  readonly isFallback?: boolean;
  /** Its object restricts access, so no open route may answer in its place. */
  readonly isProtected?: boolean;
  /** Set if it only refuses (`barriers.ts`). It ranks like the path that it stands for. */
  readonly barrier?: { readonly path: string };
  /** Requests with one of these paths go on to later routes (`guard-overlaps.ts`). */
  readonly yieldsTo?: readonly PathMatch[];
  /** Requests that also have one of these hosts and paths answer 503. This comes before `yieldsTo`. */
  readonly refuses?: readonly Match[];
  /** Set on a wildcard's route that was copied for a host of this Ingress (`guard-wildcards.ts`). */
  readonly copiedFor?: ApiObject;
  /** Whether visitors with plain HTTP are redirected: always, or if any Ingress has `tls` for the host. */
  readonly redirectsToHttps?: 'always' | 'withTls' | 'never';
}

export interface Match {
  /** A Gateway's own address. Default: all addresses that no Gateway owns. */
  readonly address?: string;
  readonly scheme: Scheme;
  /** '' is any host. A leading `*.` stands for one label, and `**.` for one or more. */
  readonly host: string;
  readonly path: PathMatch;
  readonly method?: string | undefined;
  readonly headers?: readonly ValueMatch[] | undefined;
  readonly query?: readonly ValueMatch[] | undefined;
}

export interface PathMatch {
  /**
   * `prefix` matches whole segments, and has no final slash. `start` matches characters. `regex` must match
   * the whole path. `regexStart` is that of ingress-nginx: it matches the start, and ignores case.
   */
  readonly kind: 'exact' | 'prefix' | 'start' | 'regex' | 'regexStart';
  readonly value: string;
}

export interface ValueMatch {
  readonly name: string;
  readonly value: string;
  readonly isRegex: boolean;
}

export interface Target {
  readonly weight: number;
  readonly filters: readonly Filter[];
  /** Missing if a filter answers. */
  readonly upstream?: Upstream;
}

export type Filter =
  | { readonly kind: 'fail'; readonly status: 500 | 503 }
  | PathGuard
  | { readonly kind: 'requireHttps' }
  | { readonly kind: 'bodyLimit'; readonly bytes: number }
  | { readonly kind: 'timeout'; readonly of: 'connect' | 'server'; readonly milliseconds: number }
  | { readonly kind: 'redirectToUrl'; readonly status: number; readonly url: string }
  | { readonly kind: 'redirectRoot'; readonly path: string }
  | AccessFilter
  | AffinityFilter
  | HeaderFilter
  | RewriteFilter
  | RedirectFilter
  | CorsFilter;

/** Keeps paths from the pod that it may read as protected ones. */
export interface PathGuard {
  readonly kind: 'guardPath';
  /**
   * The protected paths that the route could get in another spelling. `exactly` is what their routes match.
   */
  readonly protectedPaths: readonly {
    readonly host: string;
    readonly path: PathMatch;
    readonly exactly: PathMatch;
  }[];
}

export interface AffinityFilter {
  readonly kind: 'affinity';
  readonly cookie: string;
  /** Default: `/`. */
  readonly path: string | undefined;
  /** Such as `Max-Age=60`. */
  readonly attributes: readonly string[];
}

export interface HeaderFilter {
  readonly kind: 'header';
  readonly of: 'request' | 'response';
  readonly action: 'set' | 'add' | 'del';
  readonly name: string;
  readonly value: string;
}

export interface RewriteFilter {
  readonly kind: 'rewrite';
  /** A regular expression for the start of the path, in which case is ignored. */
  readonly pattern: string;
  /** The whole new path. A number stands for a group of the pattern. */
  readonly parts: readonly (string | number)[];
}

/** Keeps the request's path and query. */
export interface RedirectFilter {
  readonly kind: 'redirect';
  readonly status: number;
  readonly scheme: Scheme;
  /** '' keeps the request's host. */
  readonly host: string;
  readonly port: number;
}

export interface CorsFilter {
  readonly kind: 'cors';
  /** A regular expression for the allowed origins; null allows all. */
  readonly origins: string | null;
  readonly headers: readonly (readonly [name: string, value: string])[];
}

export interface HostCertificate {
  /** The Secret. */
  readonly owner: ApiObject;
  /** A name, a wildcard, or '' for all visitors whom no other certificate fits. */
  readonly host: string;
  /** The chain and the private key. */
  readonly pem: string;
  readonly isEcdsa?: boolean;
}

/** Becomes a warning event of the object. */
export interface Problem {
  readonly about: ApiObject;
  readonly reason: string;
  readonly message: string;
  /** The title of the object that has won a conflict. */
  readonly rival?: string;
}

/** Such as `Ingress default/shop`. */
export function titleOf(object: ApiObject): string {
  return `${object.kind} ${keyOf(object)}`;
}

export function failing(status: 500 | 503, weight = 1): Target {
  return { weight, filters: [{ kind: 'fail', status }] };
}

export function filtersOf(routes: readonly Route[]): readonly Filter[] {
  return routes.flatMap(({ targets }) => targets.flatMap(({ filters }) => filters));
}

export function withFilters(route: Route, change: (filters: readonly Filter[]) => readonly Filter[]): Route {
  return {
    ...route,
    targets: route.targets.map((target) => ({ ...target, filters: change(target.filters) })),
  };
}

/** Returns the wildcard that stands for the host. */
export function wildcardOf(host: string): string {
  return host.replace(/^[^.]+/, '*');
}
