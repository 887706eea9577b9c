/** The objects from which routes are planned, and their references to Services and Secrets. Pure. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIPv4 } from 'node:net';
import { oncePerObject } from '../../../base/once-per-object.ts';
import type { ApiObject, ObjectLike, Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type {
  ConfigMap,
  Secret,
  Service,
} from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type {
  Ingress,
  IngressClass,
} from '../../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import type { Gateway, GatewayClass, HttpRoute, ReferenceGrant } from '../../ingress-api/gateway-api.ts';
import { type Upstream, wildcardOf } from './route.ts';
import { hostPattern, RouteError } from './values.ts';

export interface Objects {
  readonly ingressClasses: readonly Typed<IngressClass>[];
  readonly ingresses: readonly Typed<Ingress>[];
  readonly gatewayClasses: readonly GatewayClass[];
  readonly gateways: readonly Gateway[];
  readonly httpRoutes: readonly HttpRoute[];
  readonly referenceGrants: readonly ReferenceGrant[];
  readonly challenges: ObjectLike<ConfigMap> | null;
  readonly namespace: (name: string) => ApiObject | null;
  readonly service: (key: string) => Service | null;
  readonly serviceKeys: () => readonly string[];
  readonly secret: (key: string) => ApiObject | null;
  /** A Secret of any type, with passwords or the CA of clients. */
  readonly authSecret: (key: string) => ObjectLike<Secret> | null;
  /** Milliseconds since 1970. Only the choice between two certificates for one host depends on it. */
  readonly now: number;
  /** HAProxy's complaint about this version of an object, if it has one. */
  readonly refusalOf: (object: ApiObject) => string | undefined;
}

/** Older objects win conflicts, so that a new object cannot take a route away. */
export function oldestFirst<Type extends ApiObject>(objects: readonly Type[]): readonly Type[] {
  const rankOf = oncePerObject((object: Type) => `${object.metadata.creationTimestamp} ${keyOf(object)}`);
  return objects.toSorted((one, other) => (rankOf(one) < rankOf(other) ? -1 : 1));
}

export function checkNotRefused({ refusalOf }: Objects, object: ApiObject): void {
  const refusal = refusalOf(object);
  if (refusal !== undefined) throw new RouteError('UnsupportedValue', `HAProxy refuses it: ${refusal}`);
}

const appProtocols = new Map<string | undefined, Upstream['protocol']>([
  ['kubernetes.io/h2c', 'h2c'],
  ['grpc', 'h2c'],
  ['https', 'https'],
  ['kubernetes.io/wss', 'https'],
]);

/** @param port the number or the name of a port of the Service */
export function findUpstream(objects: Objects, key: string, port: number | string | undefined): Upstream {
  const spec = objects.service(key)?.spec;
  const missing = (why: string) => new RouteError('BackendNotFound', `the Service ${key} ${why}`);
  if (spec === undefined) throw missing('does not exist; create it, or correct the name');
  if (spec.type === 'ExternalName')
    throw missing('has the type ExternalName, which is not supported; use a Service with an EndpointSlice');
  const ports = (spec.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP');
  const found = ports.find((one) => (typeof port === 'string' ? one.name : one.port) === port);
  if (found === undefined)
    throw missing(`has no TCP port ${port}; use one of: ${ports.map((one) => one.port).join(', ')}`);
  return {
    service: key,
    portName: found.name ?? '',
    protocol: appProtocols.get(found.appProtocol) ?? 'http',
  };
}

export interface KeyPair {
  readonly owner: ApiObject;
  readonly pem: string;
  /** The DNS names and IPv4 addresses of the certificate. */
  readonly names: readonly string[];
  readonly expiresAt: number;
  readonly isEcdsa: boolean;
}

/** Parsing a key takes milliseconds, and every plan needs all keys. */
const parsed = new WeakMap<ApiObject, KeyPair | string>();

export function findKeyPair(objects: Objects, key: string): KeyPair {
  const invalid = (why: string) => new RouteError('InvalidCertificateRef', `the Secret ${key} ${why}`);
  const secret = objects.secret(key);
  if (secret === null)
    throw invalid(
      'does not exist with the type kubernetes.io/tls; create it with "kubectl create secret tls", or run "trivet enable certificates"',
    );
  if (objects.refusalOf(secret) !== undefined)
    throw invalid('is refused by HAProxy, usually for a weak key or signature; replace the certificate');
  const pair = parsed.get(secret) ?? parseKeyPair(secret);
  parsed.set(secret, pair);
  if (typeof pair === 'string') throw invalid(`${pair}; replace it`);
  return pair;
}

/** Encodes both parts anew, so that nothing else reaches HAProxy. A text says what is wrong. */
function parseKeyPair(secret: ObjectLike<Secret>): KeyPair | string {
  const read = (name: string) => Buffer.from(secret.data?.[name] ?? '', 'base64').toString();
  const blocks = read('tls.crt').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const chain = orNull(() => blocks.map((block) => new X509Certificate(block))) ?? [];
  const key = orNull(() => createPrivateKey({ key: read('tls.key'), passphrase: '' }));
  const [leaf] = chain;
  if (leaf === undefined) return 'has no certificate in PEM under tls.crt';
  if (key === null) return 'has no unencrypted private key in PEM under tls.key';
  if (!orNull(() => leaf.checkPrivateKey(key)))
    return 'has a key that does not belong to its first certificate';
  const names = (leaf.subjectAltName ?? '')
    .toLowerCase()
    .split(', ')
    .flatMap((entry) => /^(?:dns|ip address):(.*)/.exec(entry)?.[1] ?? []);
  const pem = [...chain, key.export({ type: 'pkcs8', format: 'pem' })].join('');
  return {
    owner: secret,
    pem,
    names: names.filter((name) => hostPattern.test(name)),
    expiresAt: Date.parse(leaf.validTo),
    isEcdsa: key.asymmetricKeyType === 'ec',
  };
}

export function orNull<Result>(parse: () => Result): Result | null {
  try {
    return parse();
  } catch {
    return null;
  }
}

/** Whether a name of a certificate, which may be a wildcard, stands for the host. */
export function covers(name: string, host: string): boolean {
  return name === host || (name === wildcardOf(host) && !isIPv4(host));
}
