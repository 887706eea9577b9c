/**
 * Translates a Service into elements of the sets and maps that `service-rules.ts` declares. Each address,
 * protocol and port of a Service has numbered slots, called places. Each place maps to an endpoint. The
 * kernel chooses a place for each connection. Pure.
 */

import type { Service, ServicePort } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { byFamily, type Family, isInRanges, normalAddress, normalRange, type Range } from '../addresses.ts';
import { relayAliasOf } from '../relay/relay-rules.ts';
import {
  allPortsAnnotation,
  clientAddressAnnotation,
  hasFlag,
  sourceAddressAnnotation,
  unreadyAnnotation,
} from '../service-annotations.ts';
import {
  type Candidate,
  candidatesOf,
  chooseAnywhere,
  chooseLocal,
  chooseServing,
  type Target,
  type Viewpoint,
} from './choose-endpoints.ts';
import { portKey } from './host-claims.ts';
import { partsOfRange, portRangesOf, whyNoRanges } from './port-ranges.ts';

/**
 * Elements of sets and maps: the keys are `SET KEY`. For example, `endpoints 10.96.0.9 . tcp . 80 . 0` has
 * the value `10.42.1.7 . 8080`. Elements of sets have the value ''.
 */
export type Elements = ReadonlyMap<string, string>;

/** Up to this number of endpoints, each endpoint has exactly one place. */
export const maxSinglePositions = 256;
/**
 * The number of places if a Service has more than `maxSinglePositions` endpoints. Each endpoint gets nearly
 * the same number of places.
 */
export const sharedPositions = 4096;
/**
 * The first place number for clients outside of the cluster. These places are used if such clients may reach
 * only endpoints on this node.
 */
export const firstOutsidePosition = 65_536;
/**
 * The first place number for session affinity. For each client, the kernel remembers one place from this
 * range.
 */
const firstRememberedPosition = 2 ** 31;

/** The number of places for the ports that a Service does not list. Most numbers of replicas divide it. */
export const spreadPositions = 60;

const defaultAffinitySeconds = 10_800;

export function serviceElements(
  service: Service,
  slices: readonly EndpointSlice[],
  family: Family,
  view: Viewpoint,
): Elements {
  const { spec = {} } = service;
  const addressType = family === 'ip' ? 'IPv4' : 'IPv6';
  if (hasOptOutLabel(service)) {
    const addresses = addressesIn(family, spec.clusterIPs ?? [spec.clusterIP ?? '']);
    return new Map(addresses.map((address) => [`handed-over ${address}`, '']));
  }
  if (isServedByHost(service)) return new Map(hostElements(service, family, view));
  if (!isForwarded(service) || whyTooLarge(service, slices) !== null) return new Map();
  if (spec.ipFamilies?.includes(addressType) === false) return new Map();
  const own = slices.filter((slice) => slice.addressType === addressType && !hasOptOutLabel(slice));
  const ranges = portRangesOf(service);
  return new Map([
    ...(spec.ports ?? []).flatMap((port) =>
      elementsOfPort(service, { ...port, lastPort: ranges.get(port) ?? port.port }, own, family, view),
    ),
    ...(hasFlag(service, allPortsAnnotation) ? otherPorts(service, own, family, view) : []),
    ...sourceAddresses(service, own, family),
  ]);
}

/** The ports that the Service does not list lead to the same port of an endpoint. */
function otherPorts(
  service: Service,
  slices: readonly EndpointSlice[],
  family: Family,
  view: Viewpoint,
): readonly Entry[] {
  const { spec = {} } = service;
  const { name = '', protocol = 'TCP' } = spec.ports?.[0] ?? {};
  const all = withFallback(service, candidatesOf(slices, name, protocol, view));
  const serving = spec.internalTrafficPolicy === 'Local' ? chooseLocal(all) : chooseAnywhere(all, view.zone);
  return addressesIn(family, spec.clusterIPs ?? [spec.clusterIP ?? '']).flatMap((address): Entry[] => {
    if (serving.length <= 1) return serving.map((only) => [`other-ports ${address}`, only.address]);
    const places = Array.from({ length: spreadPositions }, (_, index): Entry => {
      return [`spread-ports ${address} . ${index}`, serving[index % serving.length]!.address];
    });
    return [[`spread ${address}`, ''], ...places];
  });
}

/** During a rolling update, the old and the new pod both stand for the Service. */
function sourceAddresses(
  service: Service,
  slices: readonly EndpointSlice[],
  family: Family,
): readonly Entry[] {
  if (service.metadata?.annotations?.[sourceAddressAnnotation] === undefined) return [];
  const { clusterIP = '', clusterIPs = [clusterIP] } = service.spec ?? {};
  const own = hasFlag(service, sourceAddressAnnotation) ? addressesIn(family, clusterIPs) : [];
  const endpoints = slices.flatMap((slice) => slice.endpoints ?? []).flatMap(({ addresses }) => addresses);
  return addressesIn(family, endpoints).flatMap((address): Entry[] => [
    [`named-targets ${address}`, ''],
    ...own.map((source): Entry => [`named-sources ${address}`, source]),
  ]);
}

function withFallback(service: Service, all: readonly Candidate[]): readonly Candidate[] {
  if (!hasFlag(service, unreadyAnnotation) || chooseServing(all).length > 0) return all;
  return all.map((one) => ({ ...one, isReady: true }));
}

/** Ports, addresses and endpoints multiply. A Service that needs more elements in one family gets none. */
const maxElements = 100_000;

/** Returns a sentence if the elements of a Service would take too much of each node's memory. */
export function whyTooLarge(service: Service, slices: readonly EndpointSlice[]): string | null {
  const {
    ports = [],
    externalIPs = [],
    loadBalancerSourceRanges: sources = [],
    type = 'ClusterIP',
  } = service.spec ?? {};
  const endpoints = new Map<string, number>();
  for (const slice of slices)
    for (const { name } of slice.ports ?? []) {
      const key = `${slice.addressType} ${name ?? ''}`;
      endpoints.set(key, (endpoints.get(key) ?? 0) + (slice.endpoints?.length ?? 0));
    }
  const balanced = Math.max(0, ...byFamily(loadBalancerAddresses(service)).map(([, own]) => own.length));
  const keys = externalIPs.length + balanced + (type === 'ClusterIP' ? 1 : 2);
  const count = ports.reduce((sum, { name = '' }) => {
    const targets = Math.max(endpoints.get(`IPv4 ${name}`) ?? 0, endpoints.get(`IPv6 ${name}`) ?? 0);
    return sum + keys * (1 + positionsFor(targets)) + balanced * sources.length;
  }, 0);
  return count > maxElements
    ? `This Service is not forwarded, because it needs ${count} rules, and the limit is ${maxElements}. Give it fewer ports or addresses.`
    : null;
}

/** Returns full sentences if an annotation of the Service has no effect. */
export function whyIgnored(service: Service): string | null {
  return hasFlag(service, clientAddressAnnotation) && affinityOf(service) !== null
    ? `${clientAddressAnnotation} has no effect with sessionAffinity. Remove one of them.`
    : whyNoRanges(service);
}

/** Whether nodes forward connections to the endpoints of this Service. */
export function isForwarded(service: Service): boolean {
  return (
    service.spec?.type !== 'ExternalName' &&
    service.spec?.clusterIP !== 'None' &&
    !hasOptOutLabel(service) &&
    !isServedByHost(service)
  );
}

/** Whether a program of the host listens at the Service's ports. Other namespaces cannot expose the host. */
export function isServedByHost({ metadata }: Service): boolean {
  return metadata?.namespace === 'kube-system' && metadata.annotations?.['trivet/served-by-host'] === 'true';
}

/** Names the Gateway for whose address the ingress has made a Service. */
export const gatewayAnnotation = 'trivet/gateway';

export function isOfGateway(service: Service): boolean {
  return isServedByHost(service) && service.metadata?.annotations?.[gatewayAnnotation] !== undefined;
}

/** The first label hands an object to another proxy, and the second says that it needs none. */
function hasOptOutLabel({ metadata }: Service | EndpointSlice): boolean {
  const labels = metadata?.labels ?? {};
  return 'service.kubernetes.io/service-proxy-name' in labels || 'service.kubernetes.io/headless' in labels;
}

type Entry = readonly [element: string, value: string];

/**
 * Leads the cluster address to this node's ingress. That program enforces the source ranges itself. A
 * Gateway's Service gets no elements, because the ingress knows a Gateway by the destination address.
 */
function hostElements(service: Service, family: Family, view: Viewpoint): readonly Entry[] {
  if (isOfGateway(service)) return [];
  const { clusterIP = '', clusterIPs = [clusterIP], ports = [] } = service.spec ?? {};
  return ports.flatMap(({ port, protocol = 'TCP' }) => {
    const inside = addressesIn(family, view.ingressAddresses ?? []).map((address) => ({ address, port }));
    const reached = { inside, outside: null, hasEndpoints: inside.length > 0, affinitySeconds: null };
    return addressesIn(family, clusterIPs).flatMap((address) =>
      elementsOfKey('', `${address} . ${protocol.toLowerCase()} . ${port}`, reached),
    );
  });
}

function elementsOfPort(
  service: Service,
  { name, port, protocol = 'TCP', nodePort, lastPort }: ServicePort & { readonly lastPort: number },
  slices: readonly EndpointSlice[],
  family: Family,
  view: Viewpoint,
): readonly Entry[] {
  const { spec = {} } = service;
  const all = withFallback(service, candidatesOf(slices, name ?? '', protocol, view));
  const anywhere = chooseAnywhere(all, view.zone);
  const local = chooseLocal(all);
  const inside = spec.internalTrafficPolicy === 'Local' ? local : anywhere;
  const outside = spec.externalTrafficPolicy === 'Local' ? local : null;
  const affinitySeconds = affinityOf(service);
  const shared = { affinitySeconds, hasEndpoints: anywhere.length > 0 };
  const clusterIPs = addressesIn(family, spec.clusterIPs ?? [spec.clusterIP ?? '']);
  const balanced = addressesIn(family, loadBalancerAddresses(service)).filter(
    (address) => !isInRanges(address, view.podRanges ?? []),
  );
  const named = (spec.externalIPs ?? []).filter((address) => !isInRanges(address, view.clusterRanges ?? []));
  const keyOf = (address: string, ports: number | string) =>
    `${address} . ${protocol.toLowerCase()} . ${ports}`;
  const isOwn = (address: string, number: number) =>
    !view.isTaken?.(address, portKey(number, protocol)) && !view.managementKeys?.has(keyOf(address, number));
  const elementsAt = (address: string, reached: Reached): readonly Entry[] => [
    ...(isOwn(address, port) ? elementsOfKey('', keyOf(address, port), reached) : []),
    ...partsOfRange(port + 1, lastPort, (number) => isOwn(address, number)).flatMap((part) =>
      elementsOfKey('range-', keyOf(address, part), reached),
    ),
  ];
  const isRelayed =
    outside === null && affinitySeconds === null && anywhere.some(({ relayMark }) => relayMark);
  const relayed =
    isRelayed &&
    anywhere.map((one) => (one.relayMark ? { ...one, address: relayAliasOf(one.address) } : one));
  return [
    ...clusterIPs.flatMap((address) => elementsAt(address, { ...shared, inside, outside: null })),
    ...addressesIn(family, [...named, ...balanced]).flatMap((address) =>
      elementsAt(address, { ...shared, inside: anywhere, outside: relayed || outside, isRelayed }),
    ),
    ...balanced
      .filter((address) => isOwn(address, port))
      .flatMap((address) => allowedSources(service, family, keyOf(address, port))),
    ...(nodePort
      ? elementsOfKey('node-', `${protocol.toLowerCase()} . ${nodePort}`, {
          ...shared,
          inside: anywhere,
          outside,
        })
      : []),
    ...all
      .filter(({ isLocal }) => isLocal)
      .map(({ address }): Entry => [`local-pairs ${address} . ${address}`, '']),
    ...(affinitySeconds === null
      ? []
      : all.map((target): Entry => {
          const key = `${target.address} . ${protocol.toLowerCase()} . ${target.port}`;
          return [`remembered-places ${key}`, String(rememberedPosition(target))];
        })),
  ];
}

interface Reached {
  /** The endpoints for pods and for this node. */
  readonly inside: readonly Target[];
  /** The endpoints for all other clients. Null if they are the same as `inside`. */
  readonly outside: readonly Target[] | null;
  /** Whether any node has an endpoint that takes connections. If not, connections are refused. */
  readonly hasEndpoints: boolean;
  readonly affinitySeconds: number | null;
  /** Whether connections from outside take the relay to the targets that have a mark. */
  readonly isRelayed?: boolean;
}

/** @param kind '' for one port of an address, `range-` for several, and `node-` for node ports */
function elementsOfKey(
  kind: '' | 'range-' | 'node-',
  key: string,
  { inside, outside, hasEndpoints, affinitySeconds, isRelayed }: Reached,
): readonly Entry[] {
  if (!hasEndpoints) return [[`${kind}refused ${key}`, '']];
  const position = ({ address, port }: Target, number: number): Entry => [
    `${kind}endpoints ${key} . ${number}`,
    kind === 'range-' ? address : `${address} . ${port}`,
  ];
  const fill = (targets: readonly Target[], first: number, withMarks = false): readonly Entry[] =>
    Array.from({ length: positionsFor(targets.length) }, (_, index): readonly Entry[] => {
      const target = targets[index % targets.length] as Target;
      const entry = position(target, first + index);
      if (!withMarks || !target.relayMark) return [entry];
      return [entry, [`${kind}relayed ${key} . ${first + index}`, String(target.relayMark)]];
    }).flat();
  const verdict = (targets: readonly Target[], chain: string): string =>
    targets.length === 0 ? 'drop' : `goto ${chain}-${positionsFor(targets.length)}`;
  const remembered = affinitySeconds === null ? [] : [...inside, ...(outside ?? [])];
  return [
    [`${kind}services ${key}`, verdict(inside, 'any')],
    ...fill(inside, 0),
    ...(outside === null
      ? []
      : [
          [`${kind}services-outside ${key}`, verdict(outside, 'outside')] as const,
          ...fill(outside, firstOutsidePosition, isRelayed),
        ]),
    ...remembered.map((target) => position(target, rememberedPosition(target))),
    ...(affinitySeconds === null
      ? []
      : [[`${kind}affinities ${key}`, `goto remember-${affinitySeconds}`] as const]),
  ];
}

function positionsFor(count: number): number {
  return count <= maxSinglePositions ? count : sharedPositions;
}

/**
 * Returns the endpoint's place for session affinity, which depends only on the endpoint's address and port.
 * If two endpoints of a Service get the same place, clients of the first endpoint continue with the second.
 */
function rememberedPosition({ address, port }: Target): number {
  let hash = 0x811c9dc5;
  for (const character of `${address} ${port}`)
    hash = Math.imul(hash ^ (character.codePointAt(0) as number), 0x01000193) >>> 0;
  return firstRememberedPosition + (hash >>> 1);
}

function affinityOf({ spec }: Service): number | null {
  if (spec?.sessionAffinity !== 'ClientIP') return null;
  return spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? defaultAffinitySeconds;
}

/** Returns the addresses of load balancers that pass packets on without changing their destination. */
export function loadBalancerAddresses({ status }: Service): readonly string[] {
  return (status?.loadBalancer?.ingress ?? [])
    .filter(({ ipMode }) => ipMode !== 'Proxy')
    .map(({ ip }) => ip ?? '');
}

function addressesIn(family: Family, texts: readonly string[]): readonly string[] {
  const addresses = texts.map(normalAddress).filter((address) => address?.family === family);
  return [...new Set(addresses.map((address) => address?.text ?? ''))];
}

/** Allows only clients in `loadBalancerSourceRanges`. Packets from other clients are dropped. */
function allowedSources({ spec }: Service, family: Family, key: string): readonly Entry[] {
  const texts = spec?.loadBalancerSourceRanges ?? [];
  if (texts.length === 0) return [];
  const ranges = texts
    .map((text) => normalRange(text.trim()))
    .filter((range): range is Range => range?.family === family);
  // Leave out ranges that are inside of others, because the kernel refuses ranges that overlap.
  const byText = new Map(ranges.map((range) => [`${range.text}/${range.length}`, range]));
  const lengths = [...new Set(ranges.map(({ length }) => length))];
  const widest = [...byText.values()].filter(
    ({ text, length }) =>
      !lengths.some(
        (shorter) => shorter < length && byText.has(`${normalRange(`${text}/${shorter}`)?.text}/${shorter}`),
      ),
  );
  return [
    [`restricted ${key}`, ''],
    ...widest.map(({ text, length }): Entry => [`allowed-sources ${key} . ${text}/${length}`, '']),
  ];
}
