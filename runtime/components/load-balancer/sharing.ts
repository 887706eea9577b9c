/** Reads what a Service asks for, and decides whether two Services can use one address. Pure. */
import { isIPv6 } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';

const kubeVipAnnotation = 'kube-vip.io/loadbalancerIPs';
const sharingAnnotation = 'trivet/shared-address';

/** Returns the address without which the Service stays pending. */
export function requestedAddress(service: Service): string | undefined {
  return ofFamily(service, requestedList(service));
}

/**
 * Returns kube-vip's address. A Service may get another, because earlier versions ignored that annotation.
 */
export function preferredAddress(service: Service): string | undefined {
  return requestedAddress(service) ?? ofFamily(service, preferredList(service));
}

/** Returns full sentences if a Service has other addresses than its annotations ask for. */
export function explainDifference(service: Service, addresses: readonly string[]): string | null {
  if (addresses.length === 0) return null;
  const [asked = []] = [requestedList(service), preferredList(service)].filter(({ length }) => length > 0);
  const missing = asked.find((address) => !addresses.includes(address));
  if (missing === undefined) return null;
  const remedy =
    missing === preferredAddress(service)
      ? `List it in the addon’s addresses and request it with the annotation trivet/address, or remove ${kubeVipAnnotation}.`
      : 'A Service can request only one address, and floating addresses are IPv4: remove it from the annotation.';
  return `It is at ${addresses.join(', ')}, but not at ${JSON.stringify(missing.slice(0, 50))}. ${remedy}`;
}

function requestedList(service: Service): readonly string[] {
  return split(annotation(service, 'trivet/address', 'loadBalancerIPs') ?? service.spec?.loadBalancerIP);
}

function preferredList({ metadata }: Service): readonly string[] {
  return split(metadata?.annotations?.[kubeVipAnnotation]);
}

function split(text = ''): readonly string[] {
  return text.split(',').flatMap((entry) => entry.trim() || []);
}

function ofFamily({ spec }: Service, addresses: readonly string[]): string | undefined {
  const isOnlyIpv6 = spec?.ipFamilies?.includes('IPv4') === false;
  return addresses.find((address) => isIPv6(address) === isOnlyIpv6) ?? addresses[0];
}

export function sharingKey(service: Service): string | undefined {
  return annotation(service, sharingAnnotation, 'allow-shared-ip');
}

/** Returns texts such as `80/TCP`. */
export function portsOf({ spec }: Service): readonly string[] {
  return (spec?.ports ?? []).map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`);
}

export function isLocal({ spec }: Service): boolean {
  return spec?.externalTrafficPolicy === 'Local';
}

/** Returns what the user must do so that both can share an address; null if they can. */
export function obstacleToSharing(one: Service, other: Service): string | null {
  if (sharingKey(one) === undefined || sharingKey(one) !== sharingKey(other))
    return `give both the same annotation ${sharingAnnotation}`;
  const port = portsOf(one).find((each) => portsOf(other).includes(each));
  if (port !== undefined) return `use the port ${port} in only one of them`;
  const haveSamePods =
    one.metadata?.namespace === other.metadata?.namespace &&
    isDeepStrictEqual(one.spec?.selector, other.spec?.selector);
  if (haveSamePods || !(isLocal(one) || isLocal(other))) return null;
  return 'give both the same selector, or the externalTrafficPolicy Cluster';
}

/** Many charts set MetalLB's annotations, so these count too. */
function annotation({ metadata }: Service, own: string, ofMetalLb: string): string | undefined {
  const all = metadata?.annotations ?? {};
  return all[own] || all[`metallb.io/${ofMetalLb}`] || all[`metallb.universe.tf/${ofMetalLb}`] || undefined;
}
