/** Decides which listeners of a Gateway are served, and which routes they admit. Pure. */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { selects } from '../../../kubernetes/apiserver/kinds/meta/selection.ts';
import { type Gateway, gatewayGroup, type Listener, type Reference } from '../../ingress-api/gateway-api.ts';
import { standardPorts } from '../declaration.ts';
import { type OwnAddress, readOwnAddress } from './gateway-address.ts';
import { covers, findKeyPair, type Objects } from './objects.ts';
import type { HostCertificate, Scheme } from './route.ts';
import { attempt, onlyFields, RouteError, readChoice, readHost } from './values.ts';

export interface GatewayState {
  readonly gateway: Gateway;
  /** Null if it shares the addresses of the ingress. */
  readonly own: OwnAddress | null;
  /** Why no listener is served. */
  readonly refusal: RouteError | null;
  readonly listeners: readonly ListenerState[];
}

export interface ListenerState {
  readonly listener: Listener;
  /** '' for the addresses of the ingress. Null while the Gateway waits for its own. */
  readonly address: string | null;
  readonly scheme: Scheme;
  readonly refusal: RouteError | null;
  /** A bad certificate or kind of route. The listener is still served. */
  readonly badReference: RouteError | null;
  readonly takesHttpRoutes: boolean;
  readonly certificates: readonly HostCertificate[];
}

export function readGateway(gateway: Gateway, objects: Objects): GatewayState {
  const own = attempt(() => readOwnAddress(gateway, objects));
  if (own instanceof RouteError) return { gateway, own: null, refusal: own, listeners: [] };
  const assigned = own?.assigned ?? '';
  const address = assigned instanceof RouteError ? null : assigned;
  const listeners = attempt(() => {
    const { spec = {} } = gateway;
    if (spec.infrastructure?.parametersRef)
      throw new RouteError(
        'InvalidParameters',
        'this controller has no parameters; remove spec.infrastructure',
      );
    onlyFields('spec', spec, ['gatewayClassName', 'listeners', 'addresses']);
    return (spec.listeners ?? []).map((listener, index) => ({
      ...readListener(`spec.listeners[${index}]`, listener, gateway, objects),
      address,
    }));
  });
  return listeners instanceof RouteError
    ? { gateway, own, refusal: listeners, listeners: [] }
    : { gateway, own, refusal: null, listeners };
}

function readListener(
  field: string,
  listener: Listener,
  gateway: Gateway,
  objects: Objects,
): Omit<ListenerState, 'address'> {
  const scheme = listener.protocol === 'HTTPS' ? 'https' : 'http';
  const refusal = attempt(() => checkListener(field, listener, scheme));
  const kinds = listener.allowedRoutes?.kinds ?? [];
  const isHttpRoute = ({ group = gatewayGroup, kind }: Reference) =>
    group === gatewayGroup && kind === 'HTTPRoute';
  const badKind = kinds.every(isHttpRoute)
    ? null
    : new RouteError('InvalidRouteKinds', `${field}.allowedRoutes.kinds may name only HTTPRoute`);
  const certificates =
    scheme === 'https' && refusal === null ? attempt(() => certificatesOf(listener, gateway, objects)) : [];
  return {
    listener,
    scheme,
    refusal,
    takesHttpRoutes: refusal === null && (kinds.length === 0 || kinds.some(isHttpRoute)),
    ...(certificates instanceof RouteError
      ? { badReference: certificates, certificates: [] }
      : { badReference: badKind, certificates }),
  };
}

function checkListener(
  field: string,
  { protocol, port, hostname, tls = {} }: Listener,
  scheme: Scheme,
): null {
  if (protocol !== scheme.toUpperCase())
    throw new RouteError('UnsupportedProtocol', `${field}.protocol must be HTTP or HTTPS`);
  if (port !== standardPorts[scheme])
    throw new RouteError('PortUnavailable', `${field}.port must be ${standardPorts[scheme]} for ${protocol}`);
  if (hostname !== undefined) readHost(`${field}.hostname`, hostname);
  onlyFields(`${field}.tls`, tls, ['mode', 'certificateRefs']);
  readChoice(`${field}.tls.mode`, tls.mode ?? 'Terminate', ['Terminate']);
  return null;
}

/** Each certificate serves its own names. The first one also serves the listener's other names. */
function certificatesOf(
  { name, hostname = '', tls }: Listener,
  gateway: Gateway,
  objects: Objects,
): readonly HostCertificate[] {
  const references = tls?.certificateRefs ?? [];
  if (references.length === 0 || references.some(({ group, kind = 'Secret' }) => group || kind !== 'Secret'))
    throw new RouteError(
      'InvalidCertificateRef',
      `tls.certificateRefs of the listener ${name} must name Secrets`,
    );
  const pairs = references.map((reference) =>
    findKeyPair(objects, permittedKey(objects, gateway, { ...reference, kind: 'Secret' })),
  );
  const hosts = new Set([
    hostname,
    ...pairs.flatMap(({ names }) => names.filter((one) => includesHost(hostname, one))),
  ]);
  return [...hosts].map((host) => {
    const { owner, pem } = pairs.find(({ names }) => names.some((one) => covers(one, host))) ?? pairs[0]!;
    return { owner, pem, host };
  });
}

/** Returns the key of a Service or Secret. Another namespace must allow the reference. */
export function permittedKey({ referenceGrants }: Objects, from: ApiObject, to: Reference): string {
  const own = from.metadata.namespace;
  const { namespace = own, kind, name } = to;
  const isSource = (one: Reference) =>
    one.group === gatewayGroup && one.kind === from.kind && one.namespace === own;
  const isTarget = (one: Reference) => !one.group && one.kind === kind && (one.name ?? name) === name;
  const grants = referenceGrants.filter(({ metadata }) => metadata.namespace === namespace);
  if (namespace === own || grants.some(({ spec }) => spec?.from?.some(isSource) && spec.to?.some(isTarget)))
    return `${namespace}/${name}`;
  throw new RouteError(
    'RefNotPermitted',
    `the ${kind} ${namespace}/${name} is in another namespace; create a ReferenceGrant there`,
  );
}

export function admitsNamespace(
  objects: Objects,
  gateway: Gateway,
  { allowedRoutes }: Listener,
  namespace: string,
): boolean {
  const { from = 'Same', selector } = allowedRoutes?.namespaces ?? {};
  if (from === 'Same') return namespace === gateway.metadata.namespace;
  if (from !== 'Selector') return from === 'All';
  const found = objects.namespace(namespace);
  return found !== null && selects(selector, found.metadata.labels) === true;
}

/** A wildcard of Gateway API stands for one or more labels, and '' for all hosts. */
export function includesHost(outer: string, inner: string): boolean {
  return outer === '' || outer === inner || (outer.startsWith('*.') && inner.endsWith(outer.slice(1)));
}
