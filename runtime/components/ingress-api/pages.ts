/** Lists the pages that an Ingress offers, for links in the dashboard and in `trivet up`. Pure. */
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Ingress } from '../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';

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

/** Returns the addresses in the status of an Ingress or a Service. */
export function balancedAddressesOf(object: Ingress | Service): readonly string[] {
  return (object.status?.loadBalancer?.ingress ?? []).flatMap((one) => one.ip || []);
}
