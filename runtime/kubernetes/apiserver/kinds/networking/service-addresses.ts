/**
 * ServiceCIDRs and IPAddresses, which show the range and the addresses of Services. (pkg/apis/networking)
 * Pure.
 */

import { ipv6Ranges } from '../../../../base/cluster-network.ts';
import { readRange } from '../../../../base/ip-address.ts';
import { dnsSubdomain, pathSegment } from '../../../api/objects/name-rules.ts';
import type {
  IPAddress,
  ParentReference,
  ServiceCIDR,
} from '../../../api/schemas/generated/types/api-networking-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { claimSorts } from '../core/services/allocation.ts';
import { invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { canonicalAddress, canonicalRange } from '../meta/addresses.ts';
import {
  checkFilledName,
  checkName,
  checkOptionalName,
  checkUnchanged,
  inList,
  when,
} from '../meta/field-checks.ts';
import { keepMetadata } from '../metadata-updates.ts';

export const serviceCidrs = kindStrategy<ServiceCIDR>({
  hasStatus: true,
  prepareStatusUpdate: keepMetadata,
  check: ({ spec }) => checkCidrs(spec?.cidrs ?? [], 'spec.cidrs'),
  checkUpdate: (next, old) => {
    const [after, before] = [next.spec?.cidrs ?? [], old.spec?.cidrs ?? []];
    // An update may add a range of the other family.
    return after.length < before.length
      ? checkUnchanged(after, before, 'spec.cidrs')
      : inList(before, 'spec.cidrs', (cidr, at, index) => checkUnchanged(after[index], cidr, at));
  },
  warn: ({ spec }) =>
    spec?.cidrs?.some((cidr) => cidr.includes(':') && cidr !== ipv6Ranges.services)
      ? [`spec.cidrs: Services get IPv6 addresses only from ${ipv6Ranges.services}`]
      : [],
});

function checkCidrs(cidrs: readonly string[], field: string): readonly FieldError[] {
  if (cidrs.length === 0) return [required(field, 'at least one CIDR required')];
  if (cidrs.length > 2) return [invalidValue(field, cidrs, 'may only hold up to 2 values')];
  const [first, second] = cidrs.map((cidr) => readRange(cidr)?.family);
  const why = 'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64';
  return [
    ...inList(cidrs, field, (cidr, at) => checkName(canonicalRange, cidr, at)),
    ...when(first !== undefined && first === second, invalidValue(field, cidrs, why)),
  ];
}

export const ipAddresses = kindStrategy<IPAddress>({
  name: canonicalAddress,
  // A Service holds the claim of its address itself. Any other IPAddress keeps its address from Services.
  claimsOf: (address) => (isOfService(address) ? [] : [`${claimSorts.address}/${address.metadata?.name}`]),
  claimError: ({ metadata }) =>
    invalidValue('metadata.name', metadata?.name, 'provided IP is already allocated'),
  check: ({ spec }) =>
    spec?.parentRef ? checkParent(spec.parentRef, 'spec.parentRef') : [required('spec.parentRef')],
  checkUpdate: (next, old) => checkUnchanged(next.spec?.parentRef, old.spec?.parentRef, 'spec.parentRef'),
});

export function isOfService({ spec }: IPAddress): boolean {
  return spec?.parentRef?.resource === 'services' && !spec.parentRef.group;
}

function checkParent(
  { group, resource, name, namespace }: ParentReference,
  field: string,
): readonly FieldError[] {
  return [
    ...checkOptionalName(dnsSubdomain, group, `${field}.group`),
    ...checkFilledName(pathSegment, resource, `${field}.resource`),
    ...checkFilledName(pathSegment, name, `${field}.name`),
    ...checkOptionalName(pathSegment, namespace, `${field}.namespace`),
  ];
}
