/**
 * Endpoints, the older form of endpoint slices. (pkg/registry/core/endpoint, pkg/apis/core/validation) Pure.
 */
import { dnsLabel, dnsSubdomain, labelKey } from '../../../api/objects/name-rules.ts';
import type {
  EndpointAddress,
  EndpointSubset,
  Endpoints,
} from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkAddress, checkOrdinaryAddress } from '../meta/addresses.ts';
import {
  checkFilledOneOf,
  checkName,
  checkOptionalName,
  checkPort,
  inList,
  when,
} from '../meta/field-checks.ts';
import { each, withChanged, withDefaults } from '../meta/set-defaults.ts';
import { repackSubsets } from './repack-subsets.ts';

export const protocols = ['SCTP', 'TCP', 'UDP'];

export const endpoints = kindStrategy<Endpoints>({
  createsOnUpdate: true,
  deprecation: 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
  setDefaults: (object) => withChanged(object, { subsets: each(setSubsetDefaults) }),
  prepareCreate: prepare,
  prepareUpdate: prepare,
  check,
});

/**
 * If an object has more pairs of address and port than this, its subsets are stored as the client sent them.
 * Real services have fewer pairs, and `repackSubsets` is still fast at this limit.
 */
const maxSortedPairs = 1_000_000;

function countPairs({ addresses = [], notReadyAddresses = [], ports = [] }: EndpointSubset): number {
  return (addresses.length + notReadyAddresses.length) * Math.max(ports.length, 1);
}

/**
 * Regroups and sorts the subsets with `repackSubsets`. Invalid objects stay unchanged, so that the errors
 * name the fields as the client sent them.
 */
function prepare(object: Endpoints): Endpoints {
  const { subsets } = object;
  if (subsets === undefined || check(object).length > 0) return object;
  const pairs = subsets.reduce((sum, subset) => sum + countPairs(subset), 0);
  return pairs <= maxSortedPairs ? { ...object, subsets: repackSubsets(subsets) } : object;
}

function check(object: Endpoints): readonly FieldError[] {
  return inList(object.subsets, 'subsets', checkSubset);
}

function setSubsetDefaults(subset: EndpointSubset): EndpointSubset {
  return withChanged(subset, { ports: each((port) => withDefaults(port, { protocol: 'TCP' })) });
}

function checkSubset(subset: EndpointSubset, field: string): readonly FieldError[] {
  const { addresses = [], notReadyAddresses = [], ports = [] } = subset;
  return [
    ...when(
      addresses.length + notReadyAddresses.length === 0,
      required(field, 'must specify `addresses` or `notReadyAddresses`'),
    ),
    ...inList(addresses, `${field}.addresses`, checkOneAddress),
    ...inList(notReadyAddresses, `${field}.notReadyAddresses`, checkOneAddress),
    ...inList(ports, `${field}.ports`, (port, at) => [
      ...when(ports.length > 1 && (port.name ?? '') === '', required(`${at}.name`)),
      ...checkOptionalName(dnsLabel, port.name, `${at}.name`),
      ...checkPort(port.port, `${at}.port`),
      ...checkFilledOneOf(port.protocol, `${at}.protocol`, protocols),
      ...(port.appProtocol === undefined ? [] : checkName(labelKey, port.appProtocol, `${at}.appProtocol`)),
    ]),
  ];
}

function checkOneAddress({ ip, hostname, nodeName }: EndpointAddress, field: string): readonly FieldError[] {
  return [
    ...checkAddress(ip, `${field}.ip`),
    ...checkOptionalName(dnsLabel, hostname, `${field}.hostname`),
    ...(nodeName === undefined ? [] : checkName(dnsSubdomain, nodeName, `${field}.nodeName`)),
    ...checkOrdinaryAddress(ip, `${field}.ip`),
  ];
}
