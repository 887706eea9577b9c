/** Opens the ports of this computer that lead to the nodes of `trivet up`, and to their floating address. */

import path from 'node:path';
import { assignPorts, type ForwardedPorts, forwardsTo } from '../addon-forwards.ts';
import {
  apiPort,
  type ClusterPlan,
  maxNodes,
  nodeName,
  pathsOf,
  peerPort,
  primaryAddresses,
} from './cluster-plan.ts';
import { anyPort, type Forward, forwardPorts } from './forwarded-ports.ts';
import type { LocalNetwork } from './local-network.ts';
import type { LocalNode } from './local-node.ts';
import type { PublishedPort } from './published-ports.ts';

/** The ports on 127.0.0.1 that lead to a node. Those of addons are missing if it runs directly here. */
export interface NodeEndpoint extends Partial<ForwardedPorts<'node'>> {
  readonly name: string;
  readonly apiPort: number;
  readonly peerPort: number;
}

const patienceMilliseconds = 10_000;
const ofNode = [apiPort, peerPort, ...forwardsTo('node').map(({ port }) => port)];

/** `endpoints` has an entry for every possible node. Call `follow` when a node was switched on or off. */
export async function openClusterPorts(
  plan: ClusterPlan,
  network: LocalNetwork,
  nodes: readonly LocalNode[],
) {
  const addresses = primaryAddresses(plan);
  const indexes = Array.from({ length: maxNodes }, (_, index) => index);
  const shared = [
    ...plan.ports,
    anyPort(apiPort),
    ...forwardsTo('floating').map(({ port }) => ({ ...anyPort(port), target: addresses.floating })),
  ];
  const added: PublishedPort[] = [];
  const toCluster = (port: PublishedPort): Forward => ({
    ...port,
    hosts: port.target ? [port.target] : nodes.filter(({ isOn }) => isOn).map(({ address }) => address),
    patienceMilliseconds,
  });
  const listForwards = (): readonly Forward[] => [
    ...shared.map(toCluster),
    ...indexes.flatMap((index) =>
      ofNode.map((port) => ({ ...anyPort(port), hosts: [addresses.ofNode(index)] })),
    ),
    ...added.map(toCluster),
  ];
  const log = path.join(pathsOf(plan.directory).logs, 'ports.log');
  const { relay, ports, redirect, add } = await forwardPorts(network.host, listForwards(), log);
  // The fields below take the numbers in the order of `listForwards`.
  const numbers = [...ports];
  const next = (): number => numbers.shift()!;
  return {
    ports: plan.ports.map((published) => ({ ...published, port: next() })),
    apiPort: next(),
    floating: { address: addresses.floating, ...assignPorts('floating', next) },
    endpoints: indexes.map(
      (index): NodeEndpoint => ({
        name: nodeName(index),
        apiPort: next(),
        peerPort: next(),
        ...assignPorts('node', next),
      }),
    ),
    relay,
    async forward(wanted: PublishedPort): Promise<PublishedPort> {
      const port = await add(toCluster(wanted));
      added.push(wanted);
      return { ...wanted, port };
    },
    follow: (): void => redirect(listForwards()),
  };
}
