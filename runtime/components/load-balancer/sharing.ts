/** Reads what a Service asks for, and decides whether two Services can use one address. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';

const sharingAnnotation = 'trivet/shared-address';

export function requestedAddress(service: Service): string | undefined {
  return (
    annotation(service, 'trivet/address', 'loadBalancerIPs') ?? (service.spec?.loadBalancerIP || undefined)
  );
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
