/** Applies the options of an Ingress to one of its paths. Pure. */
import type { IngressOptions } from './annotations.ts';
import { literalStart } from './barriers.ts';
import type { Entry } from './ingress-paths.ts';
import { findUpstream } from './objects.ts';
import type { AccessReading } from './read-access.ts';
import type { Filter, PathMatch, Target } from './route.ts';
import { RouteError } from './values.ts';

/** @throws RouteError */
export function targetOf(
  { namespace, objects }: AccessReading,
  entry: Entry,
  options: IngressOptions,
): Target {
  const {
    path,
    backend: { service },
    isFallback,
  } = entry;
  const filters: Filter[] = options.filters.map((filter) =>
    filter.kind === 'affinity' ? { ...filter, path: filter.path ?? cookiePathOf(path) } : filter,
  );
  if (filters.some(({ kind }) => kind === 'redirectToUrl')) return { weight: 1, filters };
  if (service === undefined) throw new RouteError('InvalidKind', 'its backend is a resource; name a Service');
  const upstream = findUpstream(
    objects,
    `${namespace}/${service.name}`,
    service.port?.name || service.port?.number,
  );
  if (options.virtualHost) {
    const port = objects
      .service(upstream.service)
      ?.spec?.ports?.find(({ name = '' }) => name === upstream.portName);
    const value = options.virtualHost
      .replaceAll('$service_name', service.name)
      .replaceAll('$namespace', namespace)
      .replace('$service_port', String(port?.port));
    filters.push({ kind: 'header', of: 'request', action: 'set', name: 'host', value });
  }
  // As in ingress-nginx, a target that equals the path changes nothing. Many charts have "/" for both.
  if (options.rewriteTo && !isFallback && options.rewriteTo.join('$') !== (path.value || '/'))
    filters.push({
      kind: 'rewrite',
      pattern: path.kind === 'regexStart' ? path.value : '',
      parts: options.rewriteTo,
    });
  return { weight: 1, filters, upstream: { ...upstream, protocol: options.protocol ?? upstream.protocol } };
}

/** Browsers compare whole segments, so a regular expression gives only those that it begins with. */
function cookiePathOf({ kind, value }: PathMatch): string {
  if (kind !== 'regexStart') return value;
  const start = literalStart(value);
  return /^(\(?\/|$)/.test(value.slice(start.length)) ? start : start.slice(0, start.lastIndexOf('/') + 1);
}
