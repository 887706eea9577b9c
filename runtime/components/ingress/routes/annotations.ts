/**
 * Reads the annotations of ingress-nginx. An invalid value throws if access depends on it. Otherwise, the
 * default applies, with a warning. Pure.
 */
import {
  type Annotations,
  itemsOf,
  type Read,
  readBoolean,
  readSeconds,
  readSize,
} from './annotation-values.ts';
import { type AccessReading, readAccess } from './read-access.ts';
import type { CorsFilter, Filter, Upstream } from './route.ts';
import {
  attempt,
  escapeRegex,
  matching,
  RouteError,
  readChoice,
  readName,
  readPath,
  readText,
  redirectCodes,
  refuse,
} from './values.ts';

export const nginxPrefix = 'nginx.ingress.kubernetes.io/';

export interface IngressOptions {
  readonly filters: readonly Filter[];
  readonly rewriteTo: readonly (string | number)[] | undefined;
  readonly protocol: Upstream['protocol'] | undefined;
  readonly redirectsToHttps: 'always' | 'withTls' | 'never';
  /** The header Host for the pod. It may contain `$service_name`, `$service_port` and `$namespace`. */
  readonly virtualHost: string | undefined;
}

export interface AnnotationReader {
  readonly read: Read;
  /** Like `read`, but an invalid value counts as missing. */
  readonly tune: Read;
  readonly unread: ReadonlyMap<string, string>;
  readonly warnings: RouteError[];
}

const protocols = { HTTP: 'http', AUTO_HTTP: 'http', HTTPS: 'https', GRPC: 'h2c', GRPCS: 'h2' } as const;
/** An empty value of these is rather a forgotten value of a chart than the wish to admit everybody. */
const neverEmpty = /^((allow|white)list-source-range|auth-(type|url|secret|tls-secret)|cors-allow-origin)$/;

export function usesRegex(annotations: Annotations): boolean {
  return (
    annotations[`${nginxPrefix}use-regex`]?.trim().toLowerCase() === 'true' ||
    Boolean(annotations[`${nginxPrefix}rewrite-target`])
  );
}

export function annotationReader(annotations: Annotations): AnnotationReader {
  const unread = new Map(Object.entries(annotations));
  const warnings: RouteError[] = [];
  const reader =
    (isStrict: boolean): Read =>
    (name, parse) => {
      const text = annotations[nginxPrefix + name]?.trim();
      unread.delete(nginxPrefix + name);
      if (text === undefined) return undefined;
      const value = attempt(() => parse(`the annotation ${nginxPrefix}${name}`, text));
      if (!(value instanceof RouteError)) return value;
      if (isStrict && (text !== '' || neverEmpty.test(name))) throw value;
      warnings.push(value);
      return undefined;
    };
  return { read: reader(true), tune: reader(false), unread, warnings };
}

/** @throws RouteError */
export function readAnnotations(reader: AnnotationReader & AccessReading): IngressOptions {
  const { read, tune } = reader;
  tune('use-regex', readBoolean);
  const protocol = tune(
    'backend-protocol',
    (field, text) =>
      protocols[readChoice(field, text.toUpperCase(), ['HTTP', 'AUTO_HTTP', 'HTTPS', 'GRPC', 'GRPCS'])],
  );
  const withTls = tune('ssl-redirect', readBoolean) === false ? 'never' : 'withTls';
  // The streams of gRPC have no length.
  const bytes = protocol?.startsWith('h2') ? 0 : tune('proxy-body-size', readSize);
  const { addresses, logins } = readAccess(reader);
  // The defaults of CORS admit all origins, so a mistake switches all of it off.
  const cors = tune('enable-cors', (field, text) =>
    readBoolean(field, text) ? corsFilter(read) : undefined,
  );
  const filters: (Filter | undefined)[] = [
    ...addresses,
    ...redirectFilters(reader),
    ...timeoutFilters(tune),
    // Browsers send no login with a preflight request.
    cors,
    ...logins,
    affinityFilter(tune),
    bytes ? { kind: 'bodyLimit', bytes } : undefined,
  ];
  return {
    filters: filters.filter((filter) => filter !== undefined),
    protocol,
    // A rewrite can confine visitors to a part of the application, as a redirect can hide a part.
    rewriteTo: read('rewrite-target', readTarget),
    redirectsToHttps: tune('force-ssl-redirect', readBoolean) ? 'always' : withTls,
    virtualHost: tune(
      'upstream-vhost',
      matching(/^([\w.-]|\$(service_name|namespace)\b)+(:(\d+|\$service_port))?$/, 'a host name'),
    ),
  };
}

function redirectFilters({ read, tune }: AnnotationReader): readonly (Filter | undefined)[] {
  const to = (name: string, usual: number): Filter | undefined => {
    const url = read(
      name,
      matching(
        /^https?:\/\/[!-#%-~]+(\$request_uri)?$/,
        'a URL, with no variable but $request_uri at its end',
      ),
    );
    if (url === undefined) return undefined;
    const status = tune(`${name}-code`, (field, text) => readChoice(field, Number(text), redirectCodes));
    return { kind: 'redirectToUrl', url, status: status ?? usual };
  };
  const path = tune('app-root', readPath);
  return [
    to('temporal-redirect', 302) ?? to('permanent-redirect', 301),
    path ? { kind: 'redirectRoot', path } : undefined,
  ];
}

function timeoutFilters(read: Read): readonly Filter[] {
  const longest = (...names: string[]) =>
    1000 * Math.max(...names.map((name) => read(`proxy-${name}-timeout`, readSeconds) ?? 0));
  const filters = [
    { kind: 'timeout', of: 'connect', milliseconds: longest('connect') },
    { kind: 'timeout', of: 'server', milliseconds: longest('read', 'send') },
  ] as const;
  return filters.filter(({ milliseconds }) => milliseconds > 0);
}

function affinityFilter(read: Read): Filter | undefined {
  if (!read('affinity', (field, text) => readChoice(field, text, ['cookie']))) return undefined;
  const expires = read('session-cookie-expires', readSeconds);
  const age = read('session-cookie-max-age', readSeconds) ?? expires;
  const domain = read('session-cookie-domain', matching(/^[\w.-]+$/, 'a domain'));
  const sameSite = read('session-cookie-samesite', matching(/^(none|lax|strict)$/i, 'None, Lax or Strict'));
  const attributes = [
    age !== undefined && `Max-Age=${age}`,
    domain && `Domain=${domain}`,
    sameSite && `SameSite=${sameSite}`,
    read('session-cookie-secure', readBoolean) && 'Secure',
  ];
  return {
    kind: 'affinity',
    cookie: read('session-cookie-name', readName) ?? 'INGRESSCOOKIE',
    path: read('session-cookie-path', readPath),
    attributes: attributes.filter((one) => typeof one === 'string'),
  };
}

function corsFilter(read: Read): CorsFilter {
  const usualHeaders =
    'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization';
  const values = {
    'allow-methods': read('cors-allow-methods', readText) ?? 'GET, PUT, POST, DELETE, PATCH, OPTIONS',
    'allow-headers': read('cors-allow-headers', readText) ?? usualHeaders,
    'expose-headers': read('cors-expose-headers', readText) ?? '',
    'allow-credentials': read('cors-allow-credentials', readBoolean) === false ? '' : 'true',
    'max-age': String(read('cors-max-age', readSeconds) ?? 1_728_000),
  };
  return {
    kind: 'cors',
    origins: read('cors-allow-origin', readOrigins) ?? null,
    headers: Object.entries(values)
      .filter(([, value]) => value !== '')
      .map(([name, value]) => [`access-control-${name}`, value]),
  };
}

function readOrigins(field: string, text: string): string | null {
  if (itemsOf(text).includes('*')) return null;
  const readOrigin = matching(
    /^[a-z-]+:\/\/(\*\.)?[\w.-]+(:\d+)?$/,
    'a list of origins, such as https://example.net',
  );
  return itemsOf(text)
    .map((item) => escapeRegex(readOrigin(field, item)).replace('\\*', '[\\w-]+'))
    .join('|');
}

function readTarget(field: string, text: string): readonly (string | number)[] {
  if (!/^[/$]/.test(text) || /\$(?![1-9])/.test(text))
    refuse(field, text, 'a path, with no variables but $1 to $9');
  return readPath(field, text.replace(/^\/?/, '/'))
    .split(/\$(\d)/)
    .map((part, index) => (index % 2 === 1 ? Number(part) : part));
}
