/**
 * Names that users write into objects for the network. Some annotations let a Service stand for a host, as
 * programs from outside of Kubernetes expect (docs/decisions/releases.md). The builder uses this file too.
 * Pure.
 */
import type { Service } from '../api/schemas/generated/types/api-core-v1.ts';

/** With `true`, the cluster address also forwards the ports that the Service does not list. */
export const allPortsAnnotation = 'trivet/all-ports';
/** Lists further DNS names in the Service's namespace, which may have underscores and dots. */
export const aliasesAnnotation = 'trivet/aliases';

/**
 * With `true`, the connections of the Service's only pod come from the cluster address, if they go to a pod
 * of a Service with this annotation, whatever its value. A server can then admit its clients by their names.
 */
export const sourceAddressAnnotation = 'trivet/source-address';
/** With `true`, pods that are not ready get the connections while no pod is ready. */
export const unreadyAnnotation = 'trivet/use-unready';
/** With `true`, a pod sees the address of an outside client that has reached another node. */
export const clientAddressAnnotation = 'trivet/client-address';
/** Extends listed ports to ranges, such as `10000-20000/udp` (`services/port-ranges.ts`). */
export const portRangesAnnotation = 'trivet/port-ranges';
/** The ranges of a Service with more ports in them are not forwarded, because each node notes each port. */
export const maxRangedPorts = 32_768;

/** A label of pods. With `true`, the cluster's DNS server asks nobody else on their behalf. */
export const internalDnsLabel = 'trivet/internal-dns';
/** The `loadBalancerClass` of the addon `load-balancer`. */
export const balancerClass = 'trivet/load-balancer';

/** The value of `trivet/shared-address` for the ports of a Compose project. */
export const composeSharingKey = 'compose';

/** Further aliases of a Service have no effect. */
export const maxAliases = 64;

export function hasFlag({ metadata }: Pick<Service, 'metadata'>, annotation: string): boolean {
  return metadata?.annotations?.[annotation] === 'true';
}

export function aliasesOf({ metadata }: Service): readonly string[] {
  const text = metadata?.annotations?.[aliasesAnnotation] ?? '';
  return (text.toLowerCase().match(/[^\s,]+/g) ?? []).slice(0, maxAliases);
}
