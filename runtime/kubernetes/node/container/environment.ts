/**
 * The environment variables of a container: first the variables for Services, then `envFrom`, then `env`. A
 * later variable replaces an earlier one with the same name. (pkg/kubelet: makeEnvironmentVariables) Pure.
 */

import { isIPv6 } from 'node:net';
import { dockerRulesOf } from '../../api/docker-rules.ts';
import type {
  ConfigMap,
  Container,
  EnvVar,
  FileKeySelector,
  Pod,
  Secret,
  Service,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from './config-error.ts';
import { fieldValue, type PodContext, resourceValue } from './downward-api.ts';
import { expand, TextBudget } from './expansion.ts';
import { withPodLimits } from './resources.ts';

/** The objects from which the values of variables are read. */
export interface PodSources {
  configMap(name: string): ConfigMap | null;
  secret(name: string): Secret | null;
  /** Returns null if an optional file or key is missing. */
  readonly fileKey?: (ref: FileKeySelector) => string | null;
  /** The services of the pod's namespace, and `default/kubernetes`. */
  readonly services: readonly Service[];
}

export function environmentOf(
  pod: Pod,
  container: Container,
  sources: PodSources,
  around: PodContext,
): ReadonlyMap<string, string> {
  const links = serviceVariables(
    sources.services,
    pod.metadata?.namespace ?? '',
    pod.spec?.enableServiceLinks ?? true,
  );
  // Some programs take these variables as a sign that they must use the API.
  const result = new Map(dockerRulesOf(pod) ? [] : links);
  const budget = new TextBudget();
  const set = (name: string, value: string): void => void result.set(budget.spend(name), budget.spend(value));
  for (const { prefix = '', configMapRef, secretRef } of container.envFrom ?? []) {
    const values =
      configMapRef !== undefined
        ? textsOfConfigMap(sources, configMapRef.name ?? '', configMapRef.optional)
        : textsOfSecret(sources, secretRef?.name ?? '', secretRef?.optional);
    for (const key of values?.keys() ?? [])
      if (isName(prefix + key)) set(prefix + key, values?.get(key) ?? '');
  }
  for (const variable of container.env ?? []) {
    const value = valueOfVariable(pod, container, variable, sources, around, result);
    if (value !== null) set(variable.name, value);
  }
  return result;
}

/**
 * Returns whether a variable can have this name. Like upstream, `envFrom` leaves out keys that are not valid
 * names.
 */
function isName(text: string): boolean {
  return /^[\x20-\x3c\x3e-\x7e]+$/.test(text);
}

/**
 * Returns null if an optional object or key is missing. In that case, an earlier variable with this name
 * keeps its value.
 */
function valueOfVariable(
  pod: Pod,
  container: Container,
  { value = '', valueFrom }: EnvVar,
  sources: PodSources,
  around: PodContext,
  earlier: ReadonlyMap<string, string>,
): string | null {
  if (valueFrom === undefined) return expand(value, earlier);
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef } = valueFrom;
  if (fileKeyRef !== undefined) return sources.fileKey?.(fileKeyRef) ?? null;
  if (fieldRef !== undefined) return fieldValue(pod, fieldRef.fieldPath, around);
  if (resourceFieldRef !== undefined) {
    const { containerName = container.name } = resourceFieldRef;
    const all = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])];
    return resourceValue(
      withPodLimits(pod.spec, all.find(({ name }) => name === containerName) ?? container),
      resourceFieldRef,
      around,
    );
  }
  const of = configMapKeyRef ?? secretKeyRef;
  const { name = '', key = '', optional } = of ?? {};
  const texts =
    configMapKeyRef !== undefined
      ? textsOfConfigMap(sources, name, optional)
      : textsOfSecret(sources, name, optional);
  const found = texts?.get(key);
  if (found !== undefined) return found;
  if (optional === true) return null;
  const kind = configMapKeyRef === undefined ? 'Secret' : 'ConfigMap';
  throw new ConfigError(`couldn't find key ${key} in ${kind} ${pod.metadata?.namespace ?? ''}/${name}`);
}

/** Values are decoded only when they are read, because thousands of variables can name one large object. */
interface Texts {
  readonly keys: () => readonly string[];
  readonly get: (key: string) => string | undefined;
}

function textsOfConfigMap({ configMap }: PodSources, name: string, optional = false): Texts | null {
  const found = configMap(name);
  if (found !== null) return textsOf(found, (text) => text);
  if (optional) return null;
  throw new ConfigError(`configmap "${name}" not found`);
}

function textsOfSecret({ secret }: PodSources, name: string, optional = false): Texts | null {
  const found = secret(name);
  if (found !== null) return textsOf(found, (text) => Buffer.from(text, 'base64').toString('utf8'));
  if (optional) return null;
  throw new ConfigError(`secret "${name}" not found`);
}

function textsOf({ data = {} }: ConfigMap | Secret, decode: (text: string) => string): Texts {
  return {
    keys: () => Object.keys(data),
    get: (key) => (Object.hasOwn(data, key) ? decode(data[key]!) : undefined),
  };
}

/**
 * The environment variables with the addresses of the services in a container's namespace, such as
 * `WEB_SERVICE_HOST` and `WEB_PORT`. (pkg/kubelet/envvars) Pure.
 * @param hasLinks whether to include all services of the namespace. `default/kubernetes` is always included.
 */
function serviceVariables(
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
