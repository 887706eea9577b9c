/** Makes the objects of the ingress's tests, in the namespace `default`. */
import { execFileSync } from 'node:child_process';
import { isIP } from 'node:net';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { className, controllerName } from '../../ingress-api/classes.ts';
import { gatewayGroup } from '../../ingress-api/gateway-api.ts';
import { nginxPrefix } from '../routes/annotations.ts';
import type { Objects } from '../routes/objects.ts';

export function objectOf(apiVersion: string, kind: string, name: string, fields: object): ApiObject {
  return { apiVersion, kind, metadata: { namespace: 'default', name }, ...fields };
}

export function withMetadata(object: ApiObject, metadata: object): ApiObject {
  return { ...object, metadata: { ...object.metadata, ...metadata } };
}

export function serviceOf(name: string): ApiObject {
  return objectOf('v1', 'Service', name, { spec: { clusterIP: 'None', ports: [{ name: 'web', port: 80 }] } });
}

export interface IngressParts {
  /** Default: `NAME.test`. */
  readonly host?: string;
  readonly paths?: readonly (readonly [pathType: string, path: string, service: string])[];
  /** Annotations of ingress-nginx, without their prefix. */
  readonly nginx?: Readonly<Record<string, string>>;
  readonly spec?: object;
}

export function ingressOf(name: string, parts: IngressParts = {}): ApiObject {
  const { host = `${name}.test`, paths = [['Prefix', '/', 'a']], nginx = {}, spec } = parts;
  const http = {
    paths: paths.map(([pathType, path, name]) => ({
      pathType,
      path,
      backend: { service: { name, port: { number: 80 } } },
    })),
  };
  const annotations = Object.fromEntries(
    Object.entries(nginx).map(([key, text]) => [nginxPrefix + key, text]),
  );
  const fields = { spec: { ingressClassName: className, rules: [{ host, http }], ...spec } };
  return withMetadata(objectOf('networking.k8s.io/v1', 'Ingress', name, fields), { annotations });
}

export const gatewayClass: ApiObject = {
  apiVersion: `${gatewayGroup}/v1`,
  kind: 'GatewayClass',
  metadata: { name: className },
  spec: { controllerName },
};
export const httpListener = {
  name: 'http',
  port: 80,
  protocol: 'HTTP',
  allowedRoutes: { namespaces: { from: 'Same' } },
};

export function gatewayOf(listeners: readonly object[] = [httpListener]): ApiObject {
  return objectOf(`${gatewayGroup}/v1`, 'Gateway', 'door', {
    spec: { gatewayClassName: className, listeners },
  });
}

export function httpRouteOf(name: string, rules: readonly object[], spec: object = {}): ApiObject {
  const parentRefs = [{ group: gatewayGroup, kind: 'Gateway', namespace: 'default', name: 'door' }];
  return objectOf(`${gatewayGroup}/v1`, 'HTTPRoute', name, {
    spec: { parentRefs, hostnames: [`${name}.test`], rules, ...spec },
  });
}

export function backendOf(name: string, weight = 1) {
  return { group: '', kind: 'Service', name, port: 80, weight };
}

export function ruleOf(service: string, prefix: string, match: object = {}, filters: readonly object[] = []) {
  return {
    matches: [{ path: { type: 'PathPrefix', value: prefix }, ...match }],
    filters,
    backendRefs: service ? [backendOf(service)] : [],
  };
}

/** Returns a key and its self-signed certificate in one text. */
export function pemFor(host: string, key = 'ec -pkeyopt ec_paramgen_curve:P-256'): string {
  const words = `req -x509 -nodes -keyout - -newkey ${key} -subj /CN=${host} -addext subjectAltName=${isIP(host) ? 'IP' : 'DNS'}:${host}`;
  return execFileSync('openssl', words.split(' '), { encoding: 'utf8', stdio: 'pipe' });
}

export function secretOf(name: string, certificate: string, key = certificate): ApiObject {
  return objectOf('v1', 'Secret', name, {
    type: 'kubernetes.io/tls',
    data: { 'tls.crt': btoa(certificate), 'tls.key': btoa(key) },
  });
}

export function opaqueSecretOf(name: string, texts: Readonly<Record<string, string>>): ApiObject {
  const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)]));
  return objectOf('v1', 'Secret', name, { data });
}

/** The addon's IngressClass without any annotation. */
export const bareClass: ApiObject = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: className, labels: { 'app.kubernetes.io/managed-by': 'trivet' } },
  spec: { controller: controllerName },
};

/** Adds the Services `a` and `b`, and the GatewayClass. */
export function objectsOf(
  own: readonly ApiObject[],
  refusals: ReadonlyMap<ApiObject, string> = new Map(),
): Objects {
  const all = [...own, serviceOf('a'), serviceOf('b'), gatewayClass];
  const of = (kind: string) => all.filter((one) => one.kind === kind) as never[];
  const find = (kind: string) => (key: string) => of(kind).find((one) => keyOf(one) === key) ?? null;
  return {
    ingressClasses: of('IngressClass'),
    ingresses: of('Ingress'),
    gatewayClasses: of('GatewayClass'),
    gateways: of('Gateway'),
    httpRoutes: of('HTTPRoute'),
    referenceGrants: of('ReferenceGrant'),
    challenges: of('ConfigMap')[0] ?? null,
    namespace: find('Namespace'),
    service: find('Service'),
    serviceKeys: () => of('Service').map(keyOf),
    secret: find('Secret'),
    authSecret: find('Secret'),
    now: Date.now(),
    refusalOf: (object) => refusals.get(object),
  };
}
