/** Lists the hosts and paths of an Ingress. Pure. */
import type {
  HTTPIngressPath,
  Ingress,
  IngressBackend,
} from '../../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import { type PathMatch, wildcardOf } from './route.ts';
import { hostPattern, readPath, readRegex, refuse } from './values.ts';

export interface Entry {
  readonly field: string;
  readonly host: string;
  readonly path: PathMatch;
  readonly backend: IngressBackend;
  readonly isFallback: boolean;
}

export function hostsOf({ spec }: Ingress): readonly string[] {
  return spec?.rules?.length ? spec.rules.map(({ host = '' }) => host) : [''];
}

/** Returns the hosts of the rules that `tls` covers. An entry without hosts covers all. */
export function securedHostsOf(ingress: Ingress): readonly string[] {
  const { tls = [] } = ingress.spec ?? {};
  if (tls.some(({ hosts }) => !hosts?.length)) return hostsOf(ingress);
  const named = new Set(tls.flatMap(({ hosts }) => hosts));
  return hostsOf(ingress).filter((host) => named.has(host) || named.has(wildcardOf(host)));
}

/** The paths are not checked yet. The API has refused invalid hosts. */
export function entriesOf(
  { spec: { rules = [], defaultBackend } = {} }: Ingress,
  isRegex: boolean,
): readonly Entry[] {
  const fallbackOf = (host: string): readonly Entry[] =>
    defaultBackend
      ? [
          {
            field: 'spec.defaultBackend',
            host,
            path: { kind: 'prefix', value: '' },
            backend: defaultBackend,
            isFallback: true,
          },
        ]
      : [];
  const entries = rules.flatMap(({ host = '', http }, index) => {
    if (host !== '' && !hostPattern.test(host)) return [];
    const own = (http?.paths ?? []).map((entry, at) => ({
      field: `spec.rules[${index}].http.paths[${at}].path`,
      host,
      path: pathOf(entry, isRegex),
      backend: entry.backend,
      isFallback: false,
    }));
    return [...own, ...fallbackOf(host)];
  });
  return [...entries, ...fallbackOf('')];
}

function pathOf({ path = '', pathType }: HTTPIngressPath, isRegex: boolean): PathMatch {
  if (pathType === 'Exact') return { kind: 'exact', value: path };
  if (path === '' || path === '/') return { kind: 'prefix', value: '' };
  if (isRegex) return { kind: 'regexStart', value: path };
  return pathType === 'Prefix'
    ? { kind: 'prefix', value: path.replace(/(?<!\/)\/+$/, '') }
    : { kind: 'start', value: path };
}

/** @throws RouteError */
export function checkPath({ field, path: { kind, value } }: Entry, isProtected: boolean): PathMatch {
  if (kind === 'regexStart') return { kind, value: readRegex(field, value) };
  // Other controllers read such a path as a pattern. As a plain text, it would protect nothing.
  if (isProtected && kind !== 'exact' && /[*|[{]|\.\+/.test(value))
    refuse(field, value, 'a plain path, unless the Ingress has the annotation use-regex');
  return { kind, value: kind === 'prefix' && value === '' ? '' : readPath(field, value) };
}
