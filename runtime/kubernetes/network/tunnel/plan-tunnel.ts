/**
 * Plans how this node reaches the pods of all other nodes: the peers of its WireGuard interface, and the
 * routes. Packets from a peer are accepted only if their source is in the peer's own pod ranges. Pure.
 */
import { isIPv6 } from 'node:net';
import { keyAnnotation, type TunnelName, tunnelPort } from '../../../base/cluster-network.ts';
import { isKey, type NodeKey } from '../../../base/files/tunnel-key.ts';
import type { ApiObject, NodeObject } from '../../api/objects/object-bytes.ts';
import { keyOf } from '../../client/object-ref.ts';
import { normalRange, type Range } from '../addresses.ts';
import { dnsListener, type NodeRange } from '../node-network.ts';
import { chooseEndpoint, linkTo, type OwnAddress } from './choose-endpoint.ts';
import { type Link, mtuOver } from './mtu.ts';

/** An empty packet at this interval keeps the way to this node open through NAT and stateful firewalls. */
const keepaliveSeconds = 25;

export interface ObservedTunnel {
  readonly nodeName: string;
  readonly tunnel: TunnelName;
  readonly key: NodeKey;
  readonly ranges: readonly NodeRange[];
  /** False while IPv6 is switched off on this machine. Default: true. */
  readonly hasIPv6?: boolean;
  readonly serviceRanges: readonly string[];
  /** The same as `serviceRanges`, or only the single addresses of Services (`service-networks.ts`). */
  readonly serviceNetworks: readonly string[];
  readonly ownAddresses: readonly OwnAddress[];
  readonly links: readonly Link[];
  readonly nodes: readonly NodeObject[];
}

export interface TunnelPlan {
  /** The settings for `wg syncconf`. */
  readonly settings: string;
  /** Lines for `ip -batch`. They can be applied repeatedly. */
  readonly routes: string;
  readonly mtu: number;
}

/**
 * Plans the tunnel for the current nodes. The route to a removed node stays, but leads to no peer any more,
 * so connections fail at once. If a new node gets the same range, its route replaces the old route.
 */
export function planTunnel(observed: ObservedTunnel): TunnelPlan {
  const { nodeName, tunnel, key, serviceRanges, serviceNetworks, nodes, hasIPv6 = true } = observed;
  const isUsable = ({ family }: Pick<Range, 'family'>): boolean => hasIPv6 || family === 'ip';
  const ranges = observed.ranges.filter(isUsable);
  const others = nodes.filter((node) => keyOf(node) !== nodeName);
  const inside = rangesIn([...nodes.flatMap(podRangesOf), ...serviceNetworks]);
  const peers = others
    .toSorted((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1))
    .flatMap((node) => peerOf(node, observed.ownAddresses, inside) ?? []);
  const own = nodes.filter((node) => keyOf(node) === nodeName).flatMap(podRangesOf);
  const mtu = mtuOf(observed, others, inside);
  const lines = [
    `link set ${tunnel} mtu ${mtu} up`,
    // With this route, connections to a pod that does not exist fail at once. Otherwise, they would leave
    // through the default route.
    ...rangesIn(own)
      .filter(isUsable)
      .map((range) => `route replace unreachable ${textOf(range)} metric 4096`),
    // The DNS server answers at the same address on every node.
    `address replace ${dnsListener} dev lo scope host`,
    // If another network uses the Service range too, delete the routes to the whole range and to deleted
    // Services: machines outside of the cluster may have these addresses.
    ...rangesIn(serviceRanges.filter((range) => !serviceNetworks.includes(range)))
      .filter(isUsable)
      .map((range) => `route flush root ${textOf(range)} dev lo`),
    ...ranges.flatMap(({ family, nodeAddress }) => {
      const through = (range: Range, link: string): readonly string[] =>
        range.family === family ? [`route replace ${textOf(range)} dev ${link} src ${nodeAddress}`] : [];
      return [
        // Without this route, a node without a default route could not connect to Services.
        ...rangesIn(serviceNetworks).flatMap((range) => through(range, 'lo')),
        ...rangesIn(others.flatMap(podRangesOf)).flatMap((range) => through(range, tunnel)),
      ];
    }),
  ];
  const settings = ['[Interface]', `PrivateKey = ${key.privateKey}`, `ListenPort = ${tunnelPort}`, ...peers];
  return { settings: `${settings.join('\n')}\n`, routes: `${lines.join('\n')}\n`, mtu };
}

/** Returns null if the node has not published its key yet, or has no pod range. */
function peerOf(node: NodeObject, own: readonly OwnAddress[], inside: readonly Range[]): string | null {
  const publicKey = node.metadata.annotations?.[keyAnnotation] ?? '';
  const ranges = rangesIn(podRangesOf(node));
  if (!isKey(publicKey) || ranges.length === 0) return null;
  const endpoint = endpointOf(node, own, inside);
  return [
    '[Peer]',
    `PublicKey = ${publicKey}`,
    `AllowedIPs = ${ranges.map(textOf).join(', ')}`,
    `PersistentKeepalive = ${keepaliveSeconds}`,
    ...(endpoint === null
      ? []
      : [`Endpoint = ${isIPv6(endpoint) ? `[${endpoint}]` : endpoint}:${tunnelPort}`]),
  ].join('\n');
}

/** Only links that lead to other nodes count, so an unrelated VPN does not shrink the tunnel. */
function mtuOf(
  { links, ownAddresses }: ObservedTunnel,
  others: readonly ApiObject[],
  inside: readonly Range[],
): number {
  const sizes = others
    .flatMap((node) => endpointOf(node, ownAddresses, inside) ?? [])
    .map((endpoint) => mtuOver(links, linkTo(endpoint, ownAddresses)));
  return sizes.length === 0 ? mtuOver(links) : Math.min(...sizes);
}

function endpointOf(node: NodeObject, own: readonly OwnAddress[], inside: readonly Range[]): string | null {
  const addresses = (node.status?.addresses ?? [])
    .filter((entry) => entry.type === 'InternalIP')
    .map((entry) => entry.address);
  return chooseEndpoint(addresses, own, inside);
}

function podRangesOf(node: NodeObject): readonly string[] {
  return node.spec?.podCIDRs ?? [];
}

function rangesIn(texts: readonly string[]): readonly Range[] {
  return texts.map(normalRange).filter((range) => range !== null);
}

function textOf({ text, length }: Range): string {
  return `${text}/${length}`;
}
