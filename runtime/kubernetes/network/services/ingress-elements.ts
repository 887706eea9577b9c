/**
 * Keeps a pod's connections to the ingress inside of the pod network. Over the site's network, they would
 * arrive with the address of the pod's node, which an Ingress may trust. Pure.
 */

import { servingAnnotation } from '../../../base/cluster-network.ts';
import type { FloatingAddresses } from '../../../config/addons/address-pool.ts';
import type { NodeObject } from '../../api/objects/object-bytes.ts';
import { keyOf } from '../../client/object-ref.ts';
import { type Family, normalAddress } from '../addresses.ts';
import { gatewayAliasOf, rangesOfNode } from '../node-network.ts';
import type { AddressOwners } from './address-owners.ts';
import type { Viewpoint } from './choose-endpoints.ts';
import type { Elements } from './service-elements.ts';

const ports = ['tcp . 80', 'tcp . 443'];

export interface IngressView extends Pick<Viewpoint, 'nodeName' | 'isLost'> {
  readonly nodes: readonly NodeObject[];
  readonly floating: FloatingAddresses;
  readonly owners: AddressOwners;
  /** Whether the Service with this key is that of a Gateway. */
  readonly isGateway: (key: string) => boolean;
}

export function ingressElements(family: Family, view: IngressView): Elements {
  const elements = new Map<string, string>();
  for (const [text, node] of destinations(view)) {
    const address = normalAddress(text);
    const range = rangesOfNode(node?.spec?.podCIDRs ?? []).find((one) => one.family === family);
    if (address?.family !== family || range === undefined) continue;
    const alias = isOfGateway(text, view) ? gatewayAliasOf(text) : null;
    for (const port of ports) {
      const owner = view.owners.ownerOf(address.text, port);
      if (owner && owner.addresses.get(address.text) !== 'ingress') continue;
      elements.set(`ingress-ports ${address.text} . ${port}`, '');
      elements.set(`ingress-nodes ${address.text}`, alias ?? range.nodeAddress);
    }
  }
  return elements;
}

/** Returns each address at which an ingress answers, with the node that must get the pods' connections. */
function destinations(view: IngressView) {
  const { nodes, nodeName, isLost, floating, owners } = view;
  // The mark of an earlier boot counts too, because the ingress starts before a node can renew it.
  const serving = nodes.filter(({ metadata }) => servingAnnotation in (metadata.annotations ?? {}));
  const own = serving.find((node) => keyOf(node) === nodeName);
  const nearest = own ?? serving.find((node) => !isLost(keyOf(node), ''));
  // The ingress listens on all addresses of a machine, also on those of other Services.
  const held = floating.pool
    .filter((address) => owners.at(address).some((one) => one.addresses.get(address) !== 'externalIPs'))
    .concat(floating.cluster ?? []);
  return [
    // Only this node's kernel can tell its ingress which Gateway's address was dialled.
    ...held.map((address) => [address, isOfGateway(address, view) ? own : nearest] as const),
    ...serving.flatMap((node) =>
      (node.status?.addresses ?? [])
        .filter((one) => one.type === 'InternalIP')
        .map((one) => [one.address, node] as const),
    ),
  ];
}

function isOfGateway(address: string, { floating, owners, isGateway }: IngressView): boolean {
  return floating.pool.includes(address) && owners.at(address).some(({ key }) => isGateway(key));
}
