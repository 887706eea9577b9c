/** Finds the addresses at which visitors reach the ingress. Pure. */

import type { Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Node, Service } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { normalAddress } from '../../../kubernetes/network/addresses.ts';
import type { Planned } from '../follow-routes.ts';

export interface ClusterView extends Planned {
  /** Without lost machines. */
  readonly nodes: readonly Typed<Node>[];
  /** The Services that the addon has made for Gateways. Default: none. */
  readonly gatewayServices?: readonly Service[];
  /** The addon's own Service. */
  readonly service: Service | null;
  readonly hasLoadBalancer: boolean;
  readonly requestedAddress: string;
}

/**
 * A node that serves both ports sets this annotation to its boot ID. So the mark ends by itself when the
 * machine rolls back to a version without the addon.
 */
export const servingAnnotation = 'trivet/ingress-boot';

export function isMarked({ metadata, status }: Node): boolean {
  const mark = metadata?.annotations?.[servingAnnotation];
  return mark !== undefined && mark === status?.nodeInfo?.bootID;
}

export function isReady({ status }: Node): boolean {
  return status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true;
}

export function floatingAddresses({ service, hasLoadBalancer }: ClusterView): readonly string[] {
  return hasLoadBalancer ? (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []) : [];
}

export function addressesOf(view: ClusterView): readonly string[] {
  const floating = floatingAddresses(view);
  return floating.length > 0 ? floating : servingAddresses(view.nodes);
}

export function servingAddresses(nodes: readonly Node[]): readonly string[] {
  return nodes
    .filter((node) => isReady(node) && isMarked(node))
    .flatMap(({ status }) => status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? [])
    .sort();
}

/** Returns the addresses from which the cluster's own machines connect to the ingress. */
export function machineAddresses(nodes: readonly Node[], service: Service | null): readonly string[] {
  const ofNodes = nodes.flatMap(({ status }) => status?.addresses ?? []).map(({ address }) => address);
  const floating = (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
  return ['127.0.0.1', '::1', ...ofNodes, ...floating]
    .flatMap((text) => normalAddress(text)?.text ?? [])
    .sort();
}
