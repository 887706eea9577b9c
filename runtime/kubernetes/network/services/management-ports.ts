/**
 * Keeps Services and host ports off the ports of the API and of the peers (CVE-2020-8554). A machine has no
 * shell, so nobody could delete an object that has taken them. `service-rules.ts` protects this node's own
 * addresses. This file protects its connections to the other nodes, and explains conflicts. Pure.
 */

import type { NodeObject } from '../../api/objects/object-bytes.ts';
import type { Pod, Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isInRanges, normalAddress } from '../addresses.ts';
import { hostPortsOf } from './host-ports.ts';
import { loadBalancerAddresses } from './service-elements.ts';

/** Returns the keys of nftables for these TCP ports at all of the addresses. */
export function managementKeys(addresses: readonly string[], ports: readonly number[]): ReadonlySet<string> {
  return new Set(addresses.flatMap((address) => ports.flatMap((port) => keyOf(address, port) ?? [])));
}

export function addressesOfNodes(nodes: readonly NodeObject[]): readonly string[] {
  return nodes.flatMap((node) =>
    (node.status?.addresses ?? []).flatMap((one) => normalAddress(one.address)?.text ?? []),
  );
}

/** Returns a sentence if the Service names one of the keys, or an address in the ranges. */
export function conflictOfService(
  service: Service,
  keys: ReadonlySet<string>,
  clusterRanges: readonly string[],
): string | null {
  const inner = service.spec?.externalIPs?.find((address) => isInRanges(address, clusterRanges));
  if (inner)
    return `${inner} is not forwarded, because it is in the range of pods or Services. Choose another address.`;
  const addresses = [...(service.spec?.externalIPs ?? []), ...loadBalancerAddresses(service)];
  for (const { port, protocol = 'TCP' } of service.spec?.ports ?? []) {
    const address = protocol === 'TCP' && addresses.find((one) => keys.has(keyOf(one, port) ?? ''));
    if (address) return `Port ${port} of ${address} ${ending}`;
  }
  return null;
}

export function conflictOfPod(pod: Pod, ports: readonly number[]): string | null {
  const found = hostPortsOf(pod).find(
    ({ hostPort = 0, protocol = 'TCP' }) => protocol === 'TCP' && ports.includes(hostPort),
  );
  return found ? `The host port ${found.hostPort} ${ending}` : null;
}

const ending = 'is not forwarded, because operators and other nodes need it. Choose another port.';

function keyOf(address: string, port: number): string | null {
  const text = normalAddress(address)?.text;
  return text === undefined ? null : `${text} . tcp . ${port}`;
}
