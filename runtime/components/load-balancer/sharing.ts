/** Reads what a Service asks for, and decides whether two Services can use one address. Pure. */
import { isIPv6 } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { canonicalForm, familyOf, type IpFamily, ipFamilies } from '../../base/ip-address.ts';
import { poolCommand } from '../../config/addons/address-pool.ts';
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { everyPortOf } from '../../kubernetes/network/services/port-ranges.ts';

const kubeVipAnnotation = 'kube-vip.io/loadbalancerIPs';
const sharingAnnotation = 'trivet/shared-address';
const consentAnnotation = 'trivet/shared-with';

/** Returns the address without which the Service stays pending. */
export function requestedAddress(service: Service, family = familiesOf(service)[0]): string | undefined {
  return ofFamily(service, family, requestedList(service));
}

/** IPv4 comes first, because many clients read only the first address in a status. */
export function familiesOf({ spec }: Service): readonly IpFamily[] {
  return ipFamilies.filter((family) => (spec?.ipFamilies ?? ['IPv4']).includes(family));
}

/**
 * Returns kube-vip's address. It is only a preference, so a Service may get another.
 */
export function preferredAddress(service: Service, family: IpFamily): string | undefined {
  return requestedAddress(service, family) ?? ofFamily(service, family, preferredList(service));
}

/** Returns full sentences if a Service has other addresses than its annotations ask for. */
export function explainDifference(service: Service, addresses: readonly string[]): string | null {
  if (addresses.length === 0) return null;
  const [asked = []] = [requestedList(service), preferredList(service)].filter(({ length }) => length > 0);
  const missing = asked.find((address) => !addresses.includes(address));
  if (missing === undefined) return null;
  return `It is at ${addresses.join(', ')}, but not at ${JSON.stringify(missing.slice(0, 50))}. ${remedyFor(service, missing)}`;
}

function remedyFor(service: Service, missing: string): string {
  const family = familyOf(missing);
  if (!familiesOf(service).includes(family))
    return `The Service lacks ${family}: set ipFamilyPolicy to RequireDualStack, or remove it from the annotation.`;
  if (missing === requestedAddress(service, family))
    return `It must be free, and listed: "${poolCommand(family)}".`;
  return missing === preferredAddress(service, family)
    ? `List it in the addon’s addresses and request it with the annotation trivet/address, or remove ${kubeVipAnnotation}.`
    : 'A Service can request only one address of each family: remove it from the annotation.';
}

function requestedList(service: Service): readonly string[] {
  return split(annotation(service, 'trivet/address', 'loadBalancerIPs') ?? service.spec?.loadBalancerIP);
}

function preferredList({ metadata }: Service): readonly string[] {
  return split(metadata?.annotations?.[kubeVipAnnotation]);
}

function split(text = ''): readonly string[] {
  return text
    .split(',')
    .flatMap((entry) => (isIPv6(entry.trim()) ? canonicalForm(entry.trim()) : entry.trim()) || []);
}

/** A list that fits none of the Service's families counts for all of them, so that it is refused. */
function ofFamily(
  service: Service,
  family: IpFamily | undefined,
  addresses: readonly string[],
): string | undefined {
  const fits = addresses.some((address) => familiesOf(service).includes(familyOf(address)));
  return fits ? addresses.find((address) => familyOf(address) === family) : addresses[0];
}

export function sharingKey(service: Service): string | undefined {
  return annotation(service, sharingAnnotation, 'allow-shared-ip');
}

/** Returns texts such as `80/TCP`. */
export function portsOf(service: Service): readonly string[] {
  return everyPortOf(service).map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`);
}

export function commonPort(one: Service, other: Service): string | undefined {
  const others = new Set(portsOf(other));
  return portsOf(one).find((port) => others.has(port));
}

export function isLocal({ spec }: Service): boolean {
  return spec?.externalTrafficPolicy === 'Local';
}

/**
 * Returns what the user must do so that both can share an address; null if they can.
 * @param isShared whether both have the address already. Then only a list without the other's namespace parts
 * them, so that a stored assignment without consent stays.
 */
export function obstacleToSharing(one: Service, other: Service, isShared = false): string | null {
  if (sharingKey(one) === undefined || sharingKey(one) !== sharingKey(other))
    return `give both the same annotation ${sharingAnnotation}`;
  if (!consents(one, other, isShared) || !consents(other, one, isShared))
    return `let each name the other’s namespace in the annotation ${consentAnnotation}`;
  const port = commonPort(one, other);
  if (port !== undefined) return `use the port ${port} in only one of them`;
  const haveSamePods =
    one.metadata?.namespace === other.metadata?.namespace &&
    isDeepStrictEqual(one.spec?.selector, other.spec?.selector);
  if (haveSamePods || !(isLocal(one) || isLocal(other))) return null;
  return 'give both the same selector, or the externalTrafficPolicy Cluster';
}

function consents({ metadata }: Service, other: Service, byDefault: boolean): boolean {
  const [listed, namespace = ''] = [metadata?.annotations?.[consentAnnotation], other.metadata?.namespace];
  if (metadata?.namespace === other.metadata?.namespace) return true;
  return listed === undefined ? byDefault : listed.split(/[\s,]+/).includes(namespace);
}

/** Many charts set MetalLB's annotations, so these count too. */
function annotation({ metadata }: Service, own: string, ofMetalLb: string): string | undefined {
  const all = metadata?.annotations ?? {};
  return all[own] || all[`metallb.io/${ofMetalLb}`] || all[`metallb.universe.tf/${ofMetalLb}`] || undefined;
}
