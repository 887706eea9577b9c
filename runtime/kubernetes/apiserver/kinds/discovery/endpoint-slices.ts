/** Endpoint slices. (pkg/apis/discovery, pkg/registry/discovery/endpointslice) Pure. */
import { readAddress } from '../../../../base/ip-address.ts';
import { dnsLabel, dnsSubdomain, labelKey, labelValueOf } from '../../../api/objects/name-rules.ts';
import type {
  Endpoint,
  EndpointPort,
  EndpointSlice,
} from '../../../api/schemas/generated/types/api-discovery-v1.ts';
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import type { FieldError } from '../../../api/status.ts';
import { duplicate, invalidValue, required, tooMany } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { canonicalAddress, checkOrdinaryAddress } from '../meta/addresses.ts';
import { checkQualifiedDomain } from '../meta/domain-names.ts';
import {
  checkFilledOneOf,
  checkName,
  checkOptionalOneOf,
  checkUnchanged,
  checkUnique,
  inList,
  inShortList,
  isSame,
  repeatTest,
  when,
} from '../meta/field-checks.ts';
import { checkLabels } from '../meta/label-selector.ts';
import { each, withChanged } from '../meta/set-defaults.ts';
import { withRaisedGeneration } from '../metadata-updates.ts';

const limits = {
  endpoints: 1000,
  addresses: 100,
  ports: 20_000,
  topologyLabels: 16,
  zones: 8,
  nodes: 8,
} as const;
const families = ['FQDN', 'IPv4', 'IPv6'];

export const endpointSlices = kindStrategy<EndpointSlice>({
  countsGenerations: true,
  setDefaults: (object) => withChanged(object, { ports: each(setPortDefaults) }),
  prepareCreate: (object) => withChanged(object, { endpoints: each(withoutTopology) }),
  prepareUpdate: (next, old) => withCountedLabels(withKnownTopology(next, old), old),
  check: (object) => [
    ...checkFilledOneOf(object.addressType, 'addressType', families),
    ...checkEndpoints(object),
    ...checkPorts(object.ports ?? []),
  ],
  checkUpdate: (next, old) => checkUnchanged(next.addressType, old.addressType, 'addressType'),
  warn: ({ addressType }, old) =>
    old === null && addressType === 'FQDN' ? ['spec.addressType: FQDN endpoints are deprecated'] : [],
});

function setPortDefaults(port: EndpointPort): EndpointPort {
  return { ...port, name: port.name ?? '', protocol: port.protocol ?? 'TCP' };
}

/** Removes `deprecatedTopology`, which new slices cannot have. */
function withoutTopology({ deprecatedTopology: _, ...endpoint }: Endpoint): Endpoint {
  return endpoint;
}

/** Keeps a `deprecatedTopology` only if an endpoint of the old slice has the same value. */
function withKnownTopology(next: EndpointSlice, old: EndpointSlice): EndpointSlice {
  const known = new Set(
    (old.endpoints ?? []).map(({ deprecatedTopology: one }) => one && stringifyJson(one)),
  );
  const isKnown = ({ deprecatedTopology: one }: Endpoint): boolean =>
    one !== undefined && known.has(stringifyJson(one));
  return withChanged(next, {
    endpoints: each((endpoint) => (isKnown(endpoint) ? endpoint : withoutTopology(endpoint))),
  });
}

/** Raises the generation if the labels change, because a label says which service the slice belongs to. */
function withCountedLabels(next: EndpointSlice, old: EndpointSlice): EndpointSlice {
  if (isSame(next.metadata?.labels ?? {}, old.metadata?.labels ?? {})) return next;
  return withRaisedGeneration(next, old);
}

function checkEndpoints({ endpoints, addressType }: EndpointSlice): FieldError[] {
  const count = (endpoints ?? []).length;
  if (count > limits.endpoints) return [tooMany('endpoints', count, limits.endpoints)];
  return inList(endpoints, 'endpoints', (endpoint, field) => [
    ...checkAddresses(endpoint.addresses ?? [], addressType, `${field}.addresses`),
    ...checkTopology(endpoint, field),
  ]);
}

function checkAddresses(addresses: readonly string[], family: string, field: string): FieldError[] {
  const checkOne = (address: string, at: string): readonly FieldError[] => {
    if (family === 'FQDN') return checkQualifiedDomain(address, at);
    if (family !== 'IPv4' && family !== 'IPv6') return [];
    return [...checkAddressOf(family, address, at), ...checkOrdinaryAddress(address, at)];
  };
  return [
    ...when(addresses.length === 0, required(field, 'must contain at least 1 address')),
    ...when(addresses.length > limits.addresses, tooMany(field, addresses.length, limits.addresses)),
    ...inList(addresses, field, checkOne),
  ];
}

function checkAddressOf(family: 'IPv4' | 'IPv6', address: string, field: string): readonly FieldError[] {
  const isOne = readAddress(address)?.family === (family === 'IPv4' ? 4 : 6);
  if (isOne) return checkName(canonicalAddress, address, field);
  return when(!isOne, invalidValue(field, address, `must be a valid ${family} address`));
}

function checkTopology(endpoint: Endpoint, field: string): FieldError[] {
  const { nodeName, hostname, deprecatedTopology, hints } = endpoint;
  const labels = deprecatedTopology ?? {};
  const count = Object.keys(labels).length;
  const topology = `${field}.deprecatedTopology`;
  return [
    ...(typeof nodeName === 'string' ? checkName(dnsSubdomain, nodeName, `${field}.nodeName`) : []),
    ...when(count > limits.topologyLabels, tooMany(topology, count, limits.topologyLabels)),
    ...checkLabels(labels, topology),
    ...(typeof hostname === 'string' ? checkName(dnsLabel, hostname, `${field}.hostname`) : []),
    ...checkZones(
      (hints?.forZones ?? []).map(({ name }) => name ?? ''),
      `${field}.hints.forZones`,
    ),
    ...inShortList(hints?.forNodes, `${field}.hints.forNodes`, limits.nodes, ({ name }, at) =>
      checkName(dnsSubdomain, name, `${at}.name`),
    ),
    ...checkUnique(hints?.forNodes, `${field}.hints.forNodes`, ({ name }) => name, '.name'),
  ];
}

function checkZones(zones: readonly string[], field: string): FieldError[] {
  if (zones.length > limits.zones) return [tooMany(field, zones.length, limits.zones)];
  const repeats = repeatTest();
  return inList(zones, field, (zone, at) => [
    ...when(repeats(zone), duplicate(`${at}.name`, zone)),
    ...checkName(labelValueOf, zone, `${at}.name`),
  ]);
}

function checkPorts(ports: readonly EndpointPort[]): FieldError[] {
  if (ports.length > limits.ports) return [tooMany('ports', ports.length, limits.ports)];
  const repeats = repeatTest();
  return inList(ports, 'ports', ({ name = '', protocol, appProtocol }, field) => [
    ...(name === '' ? [] : checkName(dnsLabel, name, `${field}.name`)),
    ...when(repeats(name), duplicate(`${field}.name`, name)),
    ...((protocol ?? null) === null
      ? [required(`${field}.protocol`)]
      : checkOptionalOneOf(protocol, `${field}.protocol`, ['SCTP', 'TCP', 'UDP'])),
    ...(typeof appProtocol === 'string' ? checkName(labelKey, appProtocol, `${field}.appProtocol`) : []),
  ]);
}
