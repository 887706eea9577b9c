/** Decides which Services this addon serves, and reads and writes its part of their status. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Node, Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { balancerClass } from '../../kubernetes/network/service-annotations.ts';
import { isServedByHost } from '../../kubernetes/network/services/service-elements.ts';

export const className = balancerClass;
/** This condition marks the Services of the addon. Its message lists their addresses, if they have any. */
const conditionType = 'trivet/AddressAssigned';

export interface Assignment {
  readonly addresses: readonly string[];
  /** `Floating`, `NodeAddresses`, or one word for the problem. */
  readonly reason: string;
  /** Full sentences. */
  readonly problem?: string;
}

export function conditionOf({ status }: Service) {
  return status?.conditions?.find(({ type }) => type === conditionType);
}

export function addressesOf({ status }: Service): readonly string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? []);
}

/** Whether another program has written the addresses in the status. */
export function hasForeignAddress(service: Service): boolean {
  const addresses = addressesOf(service);
  return addresses.length > 0 && conditionOf(service)?.message !== addresses.join(', ');
}

/** Returns at most one address of each family. */
export function floatingAddressesOf(service: Service): readonly string[] {
  const isOwn = conditionOf(service)?.reason === 'Floating' && !hasForeignAddress(service);
  return isOwn && service.spec?.type === 'LoadBalancer' ? addressesOf(service) : [];
}

export function isExcluded(node: Node | null): boolean {
  return 'node.kubernetes.io/exclude-from-external-load-balancers' in (node?.metadata?.labels ?? {});
}

/** @param hasRival whether the types of another load balancer are installed */
export function chooseOwn<Type extends Service>(
  services: readonly Type[],
  withoutClass: string,
  hasRival: boolean,
): readonly Type[] {
  const balanced = services.filter(({ spec }) => spec?.type === 'LoadBalancer');
  const seesRival = balanced.some((one) => !one.spec?.loadBalancerClass && hasForeignAddress(one));
  return balanced.filter((service) => {
    if (service.spec?.loadBalancerClass) return service.spec.loadBalancerClass === className;
    if (withoutClass !== 'auto') return withoutClass === 'serve';
    if (hasRival || hasForeignAddress(service)) return false;
    // One foreign status may be a leftover, so it takes no address from a Service that works.
    return !seesRival || addressesOf(service).length > 0;
  });
}

/**
 * Returns the Service with its new status; null if nothing changes.
 * @param assignment null removes what the addon has written
 */
export function withStatus(
  service: Typed<Service>,
  assignment: Assignment | null,
  time: string,
): Typed<Service> | null {
  const before = conditionOf(service);
  const others = (service.status?.conditions ?? []).filter((one) => one !== before);
  if (assignment === null) {
    const kept = hasForeignAddress(service) ? service.status : { loadBalancer: {} };
    return before === undefined ? null : { ...service, status: { ...kept, conditions: others } };
  }
  const { addresses, reason, problem } = assignment;
  // With `Proxy`, nodes install no rules for the address.
  const ipMode = isServedByHost(service) ? 'Proxy' : 'VIP';
  const ingress = addresses.map((ip) => ({ ip, ipMode }));
  const status = addresses.length > 0 ? 'True' : 'False';
  const message = addresses.join(', ') || (problem ?? '');
  const isSame = before?.reason === reason && before.message === message;
  if (isSame && isDeepStrictEqual(ingress, service.status?.loadBalancer?.ingress ?? [])) return null;
  // The time tells which of the Services at a floating address had it first.
  const hasMoved =
    reason === 'Floating' && !floatingAddressesOf(service).some((one) => addresses.includes(one));
  const lastTransitionTime = before?.status === status && !hasMoved ? before.lastTransitionTime : time;
  const condition = { type: conditionType, status, reason, message, lastTransitionTime };
  return { ...service, status: { loadBalancer: { ingress }, conditions: [...others, condition] } };
}
