/**
 * Allocates the values that no two services may share: cluster IPs and node ports. They are drawn at random.
 * The transaction that stores the service also stores one key for each value, called a claim. The transaction
 * fails if another service already has that key. So there is no separate allocation table that could get out
 * of sync. (pkg/registry/core/service/storage/alloc.go) Pure.
 */
import { type AddressRange, ipv6Ranges } from '../../../../../base/cluster-network.ts';
import {
  canonicalForm,
  familyOf,
  formatAddress,
  readAddress,
  readSpan,
} from '../../../../../base/ip-address.ts';
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import type {
  Service,
  ServicePort,
  ServiceSpec,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { invalidValue } from '../../field-errors.ts';
import { inList, when } from '../../meta/field-checks.ts';
import { isHeadless } from './cluster-addresses.ts';
import { checkFamilyPolicy } from './ip-families.ts';
import { hasAddresses, hasNodePorts, needsHealthCheck } from './kept-values.ts';

/**
 * Returns how many addresses at the start of the range are reserved. They are never allocated at random, so
 * that users can request them explicitly. The addresses of the API and of the DNS server are among them.
 */
function reservedAddresses(size: number): number {
  return Math.min(Math.max(16, size / 16), 256);
}

/** Each claim of a service begins with one of these words, for example `nodeports/30001`. */
export const claimSorts = { address: 'serviceips', port: 'nodeports' } as const;
const nodePorts = { first: 30_000, last: 32_767 };

/**
 * @param range the IPv4 addresses for Services in this cluster
 * @param random returns a number from 0 up to, but not including, 1
 * @param free the claims that were still free in the last attempt to store this service. Their values are
 * reused before new values are drawn
 */
export function allocateService(
  range: AddressRange,
  object: ApiObject,
  random: () => number,
  free: ReadonlySet<string> = new Set(),
): ApiObject {
  const { spec = {} } = object as unknown as Service;
  const valuesOf = (sort: string): string[] =>
    [...free].filter((claim) => claim.startsWith(`${sort}/`)).map((claim) => claim.slice(sort.length + 1));
  const ports = valuesOf(claimSorts.port).map(Number);
  return {
    ...object,
    spec: withPorts(withAddresses(spec, range, random, valuesOf(claimSorts.address)), random, ports),
  } as ApiObject;
}

export function claimsOfService(object: ApiObject): readonly string[] {
  const { spec = {} } = object as unknown as Service;
  const addresses = hasAddresses(spec) && !isHeadless(spec) ? (spec.clusterIPs ?? []) : [];
  // Include the node ports of services whose type does not use them, such as `ExternalName`. Claims can be
  // stored for these ports too, and they must be released with the service.
  const ports = [...(spec.ports ?? []).map(({ nodePort }) => nodePort), spec.healthCheckNodePort];
  const used = new Set(ports.filter((port) => port !== undefined && port !== 0));
  return [
    // An IPv4 address keeps its spelling, because its claim is stored under that key.
    ...addresses.map((one) => `${claimSorts.address}/${familyOf(one) === 'IPv6' ? canonicalForm(one) : one}`),
    ...[...used].map((port) => `${claimSorts.port}/${port}`),
  ];
}

export function serviceClaimError(object: ApiObject, claim: string): FieldError {
  const { spec = {} } = object as unknown as Service;
  const [sort, value = ''] = claim.split('/');
  if (sort === claimSorts.address) {
    const why = `failed to allocate IP ${value}: provided IP is already allocated`;
    return invalidValue('spec.clusterIPs', spec.clusterIPs, why);
  }
  const at = (spec.ports ?? []).findIndex(({ nodePort }) => nodePort === Number(value));
  const field = at < 0 ? 'spec.healthCheckNodePort' : `spec.ports[${at}].nodePort`;
  return invalidValue(field, Number(value), 'provided port is already allocated');
}

/**
 * Whether the client may choose the node ports. For a `LoadBalancer`, the client may choose them even if
 * `allocateLoadBalancerNodePorts` is false.
 */
function takesNodePorts({ type }: ServiceSpec): boolean {
  return type === 'NodePort' || type === 'LoadBalancer';
}

/** Refuses values that this cluster cannot allocate. */
export function checkAllocation(range: AddressRange, spec: ServiceSpec): readonly FieldError[] {
  const { clusterIPs = [], ports = [] } = spec;
  const outside = (isHeadless(spec) ? [] : clusterIPs).flatMap((address) => {
    const valid = rangeOf(familyOf(address), range);
    const why = `failed to allocate IP ${address}: the provided IP (${address}) is not in the valid range. The range of valid IPs is ${valid}`;
    return when(!isUsable(address, valid), invalidValue('spec.clusterIPs', clusterIPs, why));
  });
  return [
    ...checkFamilyPolicy(spec),
    ...outside,
    // A ClusterIP service has no node ports: `checkService` refuses them.
    ...inList(takesNodePorts(spec) ? ports : [], 'spec.ports', ({ nodePort = 0 }, at) => {
      const isPort = nodePort === 0 || (nodePort >= nodePorts.first && nodePort <= nodePorts.last);
      const valid = `${nodePorts.first}-${nodePorts.last}`;
      const sentence = `provided port is not in the valid range. The range of valid ports is ${valid}`;
      return when(!isPort, invalidValue(`${at}.nodePort`, nodePort, sentence));
    }),
  ];
}

function rangeOf(family: string, ipv4: AddressRange): string {
  return family === 'IPv6' ? ipv6Ranges.services : ipv4.text;
}

function isUsable(address: string, range: string): boolean {
  const { first, last } = readSpan(range)!;
  const bits = readAddress(address)?.bits ?? first;
  return first < bits && bits < last;
}

/** Adds an address for each family that has none. Invalid fields stay as they are, for the checks. */
function withAddresses(
  spec: ServiceSpec,
  range: AddressRange,
  random: () => number,
  free: readonly string[],
): ServiceSpec {
  if (!hasAddresses(spec) || isHeadless(spec)) return spec;
  const { ipFamilies = ['IPv4'], clusterIP = '' } = spec;
  const given = spec.clusterIPs ?? [];
  const missing = [...new Set(ipFamilies)].slice(given.length, 2);
  const clusterIPs = given.concat(
    missing.map(
      (family) => free.find((one) => familyOf(one) === family) ?? drawAddress(rangeOf(family, range), random),
    ),
  );
  return { ...spec, clusterIP: clusterIP || clusterIPs[0], clusterIPs };
}

function drawAddress(range: string, random: () => number): string {
  const { family, first, last } = readSpan(range)!;
  const size = Number(last - first) + 1;
  const reserved = reservedAddresses(size);
  return formatAddress({
    family,
    bits: first + BigInt(reserved + Math.floor(random() * (size - reserved - 1))),
  });
}

function withPorts(spec: ServiceSpec, random: () => number, free: readonly number[]): ServiceSpec {
  const waiting = [...free];
  const draw = (): number =>
    waiting.shift() ?? nodePorts.first + Math.floor(random() * (nodePorts.last - nodePorts.first + 1));
  const used = new Set((spec.ports ?? []).map(({ nodePort = 0 }) => nodePort));
  const complete = (port: ServicePort): ServicePort => {
    if (port.nodePort) return port;
    const chosen = drawOther(draw, used);
    used.add(chosen);
    return { ...port, nodePort: chosen };
  };
  const ports = hasNodePorts(spec) ? { ports: spec.ports?.map(complete) } : {};
  const needsCheck = needsHealthCheck(spec) && !spec.healthCheckNodePort;
  const check = needsCheck ? { healthCheckNodePort: drawOther(draw, used) } : {};
  return { ...spec, ...ports, ...check } as ServiceSpec;
}

/**
 * Draws a port that the service does not use yet. A few tries are enough, because a service uses only a small
 * part of the range, which has thousands of ports. After 100 tries, returns any port.
 */
function drawOther(draw: () => number, used: ReadonlySet<number>): number {
  for (let tries = 0; tries < 100; tries += 1) {
    const port = draw();
    if (!used.has(port)) return port;
  }
  return draw();
}
