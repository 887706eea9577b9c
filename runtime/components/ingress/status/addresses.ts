/** Finds the addresses at which visitors reach the ingress. Pure. */

import type { Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Node, Service } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { normalAddress } from '../../../kubernetes/network/addresses.ts';
import { servingAddresses } from '../../ingress-api/serving-nodes.ts';
import type { Planned } from '../follow-routes.ts';

export interface ClusterView extends Planned {
  /** Without lost machines. */
  readonly nodes: readonly Typed<Node>[];
  /** The Services that the addon has made for Gateways. Default: none. */
  readonly gatewayServices?: readonly Service[];
  /** The addon's own Service. */
  readonly service: Service | null;
  readonly hasLoadBalancer: boolean;
  /** Whether the load balancer has floating IPv6 addresses. Default: false. */
  readonly hasIpv6Pool?: boolean;
  readonly requestedAddress: string;
}

export function floatingAddresses({ service, hasLoadBalancer }: ClusterView): readonly string[] {
  return hasLoadBalancer ? (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []) : [];
}

export function addressesOf(view: ClusterView): readonly string[] {
  const floating = floatingAddresses(view);
  return floating.length > 0 ? floating : servingAddresses(view.nodes);
}

/** Returns the addresses from which the cluster's own machines connect to the ingress. */
export function machineAddresses(nodes: readonly Node[], service: Service | null): readonly string[] {
  const ofNodes = nodes.flatMap(({ status }) => status?.addresses ?? []).map(({ address }) => address);
  const floating = (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
  return ['127.0.0.1', '::1', ...ofNodes, ...floating]
    .flatMap((text) => normalAddress(text)?.text ?? [])
    .sort();
}
