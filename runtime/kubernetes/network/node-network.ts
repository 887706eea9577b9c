/** The addresses of a node in the pod network. */

import { hash } from 'node:crypto';
import { ipv6Ranges, serviceNumbers } from '../../base/cluster-network.ts';
import { canonicalForm, familyOf } from '../../base/ip-address.ts';
import { addressInRange, type Family, normalRange } from './addresses.ts';

/**
 * The address at which the DNS server listens on every node. It is the same in every cluster, because systemd
 * opens the sockets before the agent knows the cluster's Service range. No machine picks this address when it
 * assigns itself a link-local address (RFC 3927, 2.1).
 */
export const dnsListener = '169.254.0.53';
/**
 * The port at which the DNS server listens. Port 53 stays free, because a pod with `hostNetwork` cannot
 * listen on port 53 of all addresses while any address uses it. The rules for Services replace the port.
 */
export const dnsPort = 10_053;
/** Packets to this port (`discard`) of the DNS server's Service address show that the agent runs. */
export const heartbeatPort = 9;

/**
 * The conntrack mark of a pod's connection that is led to an ingress (`services/ingress-elements.ts`). It is
 * set before the translation, so that filters can check the address that the pod has dialled.
 */
export const toIngressMark = 0x54;

/** The conntrack mark of a connection that `node.forwarding` lets reach a cluster IP from outside. */
export const routedMark = 0x55;

/** One address family of this node's pods. */
export interface NodeRange {
  readonly family: Family;
  /** This node's address as its pods see it. */
  readonly nodeAddress: string;
  /** See `ingressSourceOf`. */
  readonly ingressSource: string;
}

/** @param ranges the node's `spec.podCIDRs` */
export function rangesOfNode(ranges: readonly string[]): readonly NodeRange[] {
  return ranges.flatMap((text) => {
    const range = normalRange(text);
    const nodeAddress = addressInRange(text, 1);
    const ingressSource = ingressSourceOf(text);
    if (range === null || nodeAddress === null || ingressSource === null) return [];
    return [{ family: range.family, nodeAddress, ingressSource }];
  });
}

/**
 * Returns the address from which a node's ingress connects to pods: number 0 of the node's range, which no
 * version of the network plugin gives to a pod. Network policies recognize the ingress by it.
 */
export function ingressSourceOf(podRange: string): string | null {
  return addressInRange(podRange, 0);
}

/**
 * Returns the local address to which a node leads its pods' connections to a Gateway's IPv6 address. Null for
 * IPv4, where HAProxy asks the kernel which address a pod has dialled.
 */
export function gatewayAliasOf(address: string): string | null {
  if (familyOf(address) === 'IPv4') return null;
  const number = hash('sha256', canonicalForm(address), 'buffer').readUIntBE(0, 6);
  return addressInRange(ipv6Ranges.gatewayAliases, number);
}

/** The addresses of the cluster's DNS server, one for each service range that has room for it. */
export function dnsAddressesOf(serviceRanges: readonly string[]): readonly string[] {
  return serviceRanges.flatMap((range) => addressInRange(range, serviceNumbers.dns) ?? []);
}
