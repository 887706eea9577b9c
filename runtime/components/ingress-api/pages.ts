/** Lists the pages that a route offers, for the screen, the dashboard and `trivet up`. Pure. */
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Ingress } from '../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import type { Gateway, HttpRoute } from './gateway-api.ts';

export interface Page {
  readonly scheme: 'http' | 'https';
  /** '' for all hosts. */
  readonly host: string;
  /** Begins with a slash. Of a pattern, it has only the plain beginning. */
  readonly path: string;
  readonly service: string;
}

export function pagesOf({ spec: { rules = [], tls = [], defaultBackend } = {} }: Ingress): readonly Page[] {
  const secured = new Set(tls.flatMap(({ hosts }) => (hosts?.length ? hosts : '')));
  const hasAddress = [...secured].some((host) => /^[\d.]+$/.test(host));
  const isSecured = (host: string): boolean =>
    ['', host, host.replace(/^[^.]+/, '*')].some((one) => secured.has(one)) || (host === '' && hasAddress);
  const fallback = defaultBackend ? [{ path: '/', backend: defaultBackend }] : [];
  return (rules.length > 0 ? rules : [{}]).flatMap(({ host = '', http }: (typeof rules)[number]) =>
    (http?.paths ?? fallback).map(({ path = '', backend }) => ({
      scheme: isSecured(host) ? 'https' : 'http',
      host,
      path: /^\/[\w./~-]*/.exec(path)?.[0] ?? '/',
      service: backend.service?.name ?? '',
    })),
  );
}

/** Returns the first page of an HTTPRoute, and the addresses of its Gateway. */
export function pageOfRoute(route: HttpRoute, gateways: readonly Gateway[]) {
  const [parent] = route.spec?.parentRefs ?? [];
  const namespace = parent?.namespace || route.metadata.namespace;
  const gateway = gateways.find(
    ({ metadata }) => metadata.namespace === namespace && metadata.name === (parent?.name ?? ''),
  );
  const listeners = (gateway?.spec?.listeners ?? []).filter(({ name }) =>
    ['', name].includes(parent?.sectionName ?? ''),
  );
  const listener = listeners.find(({ protocol }) => protocol === 'HTTPS') ?? listeners[0];
  const scheme = listener?.protocol === 'HTTPS' ? 'https' : 'http';
  const host = route.spec?.hostnames?.[0] || (listener?.hostname ?? '');
  const path = /^\/[\w./~-]*/.exec(route.spec?.rules?.[0]?.matches?.[0]?.path?.value ?? '')?.[0] ?? '/';
  const assigned = (gateway?.status?.addresses ?? []).map((one) => one.value);
  const page: Page = { scheme, host, path, service: route.spec?.rules?.[0]?.backendRefs?.[0]?.name ?? '' };
  return { page, assigned };
}

/** Returns the addresses in the status of an Ingress or a Service. */
export function balancedAddressesOf(object: Ingress | Service): readonly string[] {
  return (object.status?.loadBalancer?.ingress ?? []).flatMap((one) => one.ip || []);
}
