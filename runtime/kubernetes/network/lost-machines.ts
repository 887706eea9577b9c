/**
 * Finds endpoints on lost machines (those that the cluster can no longer reach), without waiting for a
 * controller to update the EndpointSlices. Pure.
 */
import type { NodeObject } from '../api/objects/object-bytes.ts';
import { keyOf } from '../client/object-ref.ts';
import { normalAddress } from './addresses.ts';
import type { Members } from './members.ts';

/** @param ownName the name of this node, which never counts as lost */
export function lostMachines(
  nodes: readonly NodeObject[],
  ownName: string,
  members: Pick<Members, 'isOnline'>,
) {
  const lost = nodes.filter((node) => keyOf(node) !== ownName && !members.isOnline(keyOf(node)));
  const names = new Set(lost.map(keyOf));
  const addresses = new Set(
    lost
      .flatMap((node) => node.status?.addresses ?? [])
      .map((entry) => normalAddress(entry.address)?.text ?? ''),
  );
  return {
    /**
     * Endpoints of the API server have no node name (''). Such endpoints are matched to a machine by their
     * address.
     */
    isLost: (nodeName: string, address: string) =>
      nodeName === '' ? addresses.has(address) : names.has(nodeName),
    /** A text that changes whenever a machine is lost or returns. */
    key: JSON.stringify([[...names].sort(), [...addresses].sort()]),
  };
}
