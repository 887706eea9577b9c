/**
 * Gives every Node a range of addresses for its pods, one for IPv4 and one for IPv6. Both are assigned in one
 * write, because the API does not allow changing them later. (pkg/controller/nodeipam) Pure.
 */

import { addressIn, readAddressRange } from '../../../base/cluster-network.ts';
import type { NodeObject } from '../../api/objects/object-bytes.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';

/** The network of all pods. */
export interface PodNetwork {
  /** For example `10.42.0.0/16`. */
  readonly ipv4: string;
  /** The first three groups, for example `fd42:1:2`. */
  readonly ipv6: string;
}

/** The number of IPv4 addresses that a node gets. */
const addressesOfNode = 256;

export function planPodRanges(nodes: readonly NodeObject[], network: PodNetwork): readonly Write[] {
  const used = new Set(nodes.flatMap((node) => node.spec?.podCIDRs ?? []));
  const free = freeRanges(network, used);
  return nodes
    .filter((node) => !hasRanges(node))
    .flatMap(({ metadata }) => {
      const podCIDRs = free.next().value;
      if (podCIDRs === undefined) return [];
      const body = { metadata: { uid: metadata.uid }, spec: { podCIDR: podCIDRs[0], podCIDRs } };
      return [{ kind: 'patch', ref: refIn(resources.nodes, metadata), patch: { kind: 'merge', body } }];
    });
}

function hasRanges(node: NodeObject): boolean {
  return (node.spec?.podCIDRs ?? []).length > 0;
}

/** Returns the unassigned ranges. The range with the number 0 is used last, because people avoid it. */
function* freeRanges(
  { ipv4, ipv6 }: PodNetwork,
  used: ReadonlySet<string>,
): Generator<readonly [string, string], undefined> {
  const whole = readAddressRange(ipv4);
  const count = whole === null ? 0 : whole.size / addressesOfNode;
  for (let index = 1; index <= count; index += 1) {
    const number = index % count;
    const ranges = [
      `${addressIn(ipv4, number * addressesOfNode)}/24`,
      `${ipv6}:${number.toString(16)}::/64`,
    ] as const;
    if (!ranges.some((range) => used.has(range))) yield ranges;
  }
  return undefined;
}
