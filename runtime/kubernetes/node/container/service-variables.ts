/**
 * The environment variables with the addresses of the services in a container's namespace, such as
 * `WEB_SERVICE_HOST` and `WEB_PORT`. (pkg/kubelet/envvars) Pure.
 */
import { isIPv6 } from 'node:net';
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';

/**
 * @param hasLinks whether to include all services of the namespace. `default/kubernetes` is always included.
 */
export function serviceVariables(
  services: readonly Service[],
  namespace: string,
  hasLinks: boolean,
): ReadonlyMap<string, string> {
  const isApiServer = ({ metadata }: Service): boolean =>
    metadata?.namespace === 'default' && metadata.name === 'kubernetes';
  const own = services.filter(
    (one) => hasLinks && one.metadata?.namespace === namespace && !isApiServer(one),
  );
  return new Map([...services.filter(isApiServer), ...own].flatMap(variablesOf));
}

function variablesOf({ metadata, spec = {} }: Service): readonly (readonly [string, string])[] {
  const { clusterIP = '', ports = [] } = spec;
  const [first] = ports;
  if (clusterIP === '' || clusterIP === 'None' || first === undefined) return [];
  const prefix = variableName(metadata?.name ?? '');
  const host = isIPv6(clusterIP) ? `[${clusterIP}]` : clusterIP;
  const urlOf = ({ protocol = 'TCP', port }: typeof first): string =>
    `${protocol.toLowerCase()}://${host}:${port}`;
  const named = ports
    .filter(({ name = '' }) => name !== '')
    .map(({ name = '', port }) => [`${prefix}_SERVICE_PORT_${variableName(name)}`, String(port)] as const);
  return [
    [`${prefix}_SERVICE_HOST`, clusterIP],
    [`${prefix}_SERVICE_PORT`, String(first.port)],
    ...named,
    [`${prefix}_PORT`, urlOf(first)],
    ...ports.flatMap((each) => {
      const { protocol = 'TCP', port } = each;
      const start = `${prefix}_PORT_${port}_${protocol}`;
      return [
        [start, urlOf(each)],
        [`${start}_PROTO`, protocol.toLowerCase()],
        [`${start}_PORT`, String(port)],
        [`${start}_ADDR`, clusterIP],
      ] as const;
    }),
  ];
}

function variableName(text: string): string {
  return text.toUpperCase().replaceAll('-', '_');
}
