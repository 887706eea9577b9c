/**
 * Names that users write into objects for the network. Two annotations let a Service stand for a host, as
 * programs from outside of Kubernetes expect (docs/decisions/compose.md). The builder uses this file too.
 * Pure.
 */
import type { Service } from '../api/schemas/generated/types/api-core-v1.ts';

/** With `true`, the cluster address also forwards the ports that the Service does not list. */
export const allPortsAnnotation = 'trivet/all-ports';
/** Lists further DNS names in the Service's namespace, which may have underscores and dots. */
export const aliasesAnnotation = 'trivet/aliases';

/** A label of pods. With `true`, the cluster's DNS server asks nobody else on their behalf. */
export const internalDnsLabel = 'trivet/internal-dns';
/** The `loadBalancerClass` of the addon `load-balancer`. */
export const balancerClass = 'trivet/load-balancer';

/** Further aliases of a Service have no effect. */
export const maxAliases = 64;

export function hasAllPorts({ metadata }: Service): boolean {
  return metadata?.annotations?.[allPortsAnnotation] === 'true';
}

export function aliasesOf({ metadata }: Service): readonly string[] {
  const text = metadata?.annotations?.[aliasesAnnotation] ?? '';
  return (text.toLowerCase().match(/[^\s,]+/g) ?? []).slice(0, maxAliases);
}
