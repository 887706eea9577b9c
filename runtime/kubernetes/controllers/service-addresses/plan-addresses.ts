/**
 * Shows the cluster's range for Services as a ServiceCIDR, and each cluster IP as an IPAddress. The API
 * allocates addresses without these objects (`apiserver/kinds/core/services/allocation.ts`). Pure.
 */

import { ipv6Ranges } from '../../../base/cluster-network.ts';
import { familyOf } from '../../../base/ip-address.ts';
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { IPAddress, ServiceCIDR } from '../../api/schemas/generated/types/api-networking-v1.ts';
import { isSame } from '../../apiserver/kinds/meta/field-checks.ts';
import { resources } from '../../client/object-ref.ts';
import { removalOf, statusUpdate, type Write } from '../../client/writes.ts';
import { planFinalizer } from '../volumes/plan-protection.ts';

export const defaultCidrName = 'kubernetes';
const apiVersion = 'networking.k8s.io/v1';
const managerLabel = 'ipaddress.kubernetes.io/managed-by';
const manager = 'ipallocator.k8s.io';

export interface ObservedAddress {
  readonly ip: string;
  readonly address: ObjectLike<IPAddress> | null;
  /** The Service that has this cluster IP. */
  readonly service: ApiObject | null;
}

export function planIpAddress({ ip, address, service }: ObservedAddress): readonly Write[] {
  const of = resources.ipAddresses;
  const parentRef = service && {
    resource: 'services',
    namespace: service.metadata.namespace,
    name: service.metadata.name,
  };
  if (address !== null) {
    const isStale =
      address.metadata.labels?.[managerLabel] === manager &&
      !isSame(address.spec?.parentRef ?? {}, parentRef);
    return isStale && !address.metadata.deletionTimestamp ? [removalOf(of, address)] : [];
  }
  if (parentRef === null) return [];
  const metadata = {
    name: ip,
    labels: { [managerLabel]: manager, 'ipaddress.kubernetes.io/ip-family': familyOf(ip) },
  };
  return [{ kind: 'create', of, object: { kind: 'IPAddress', apiVersion, metadata, spec: { parentRef } } }];
}

export interface ObservedCidr {
  readonly name: string;
  readonly cidr: ObjectLike<ServiceCIDR> | null;
  /** The cluster's IPv4 range for Services; null while it is not chosen. */
  readonly range: string | null;
  /** As `metav1.Time`. */
  readonly now: string;
}

/** The default object comes back after a deletion, because the cluster's range stays in use. */
export function planServiceCidr({ name, cidr, range, now }: ObservedCidr): readonly Write[] {
  const of = resources.serviceCidrs;
  const isDefault = name === defaultCidrName;
  if (range === null) return [];
  const spec = { cidrs: [range, ipv6Ranges.services] };
  if (cidr === null) {
    const object = { kind: 'ServiceCIDR', apiVersion, metadata: { name }, spec };
    return isDefault ? [{ kind: 'create', of, object }] : [];
  }
  const finalizing = planFinalizer(cidr, {
    of,
    finalizer: 'networking.k8s.io/service-cidr-finalizer',
    isUsed: () => false,
  });
  if (finalizing.length > 0 || cidr.metadata.deletionTimestamp) return finalizing;
  const isRouted = (cidr.spec?.cidrs ?? []).includes(range);
  if (isDefault && !isRouted) return [removalOf(of, cidr)];
  // A default ServiceCIDR that lists only IPv4 gets the range for IPv6 too.
  if (isDefault && (cidr.spec?.cidrs ?? []).length === 1)
    return [{ kind: 'update', of, object: { ...cidr, spec } }];
  const wanted = isRouted
    ? { status: 'True', reason: '', message: 'Kubernetes Service CIDR is ready' }
    : { status: 'False', reason: 'NotRouted', message: `Services get addresses only from ${range}` };
  const known = cidr.status?.conditions ?? [];
  if (known.some(({ type, status }) => type === 'Ready' && status === wanted.status)) return [];
  const conditions = [
    ...known.filter(({ type }) => type !== 'Ready'),
    { type: 'Ready', lastTransitionTime: now, ...wanted },
  ];
  return [statusUpdate(of, cidr, { conditions })];
}
