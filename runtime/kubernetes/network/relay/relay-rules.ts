/**
 * The rules and routes of the relay, which carries packets with a client's address between nodes. WireGuard
 * accepts only the addresses of pods from a peer, so the relay wraps these packets in VXLAN. Pure.
 *
 * Each other node has a mark. A packet with a mark is routed into the relay, and is sent to that node. A
 * packet from the relay has the mark of its sender. A connection keeps its mark, so that replies take the
 * same way.
 */
import { readAddressRange, relayLink, relayPort, relayRouting } from '../../../base/cluster-network.ts';
import type { HelperRequest } from '../../../base/helper.ts';
import { formatAddress, readAddress } from '../../../base/ip-address.ts';
import type { Family } from '../addresses.ts';

export interface RelayPeer {
  /** The node's IPv4 address in the pod network. */
  readonly address: string;
  readonly mark: number;
}

const table = 'inet trivet-relay';
/** The upper half of each mark. The lower half numbers the nodes. */
const markBase = 0x5452_0000;
const markMask = '0xffff0000';
/** The route sends all wrapped packets to this address. A rule replaces it by that of the marked node. */
const anyPeer = '169.254.0.54';
/** Even a loose reverse-path filter drops the packets of a link without an address. */
const linkAddress = '169.254.0.55';
/** The headers of IPv4, UDP and VXLAN. */
const wrapperBytes = 36;
/** IPv6 needs this MTU. */
const minMtu = 1280;
/** With the headers of IPv6 and TCP, such a segment fits the smallest tunnel. */
const maxSegmentBytes = minMtu - wrapperBytes - 60;

/** Depends only on the node's IPv4 range, because connections keep their marks when the agent restarts. */
export function relayMarkOf(podRange: string): number | null {
  const range = readAddressRange(podRange);
  return range && markBase + 1 + ((range.first / range.size) % 0xffff);
}

/**
 * Returns the address by which the relay names a pod: its own with the last bit inverted. The pod's node
 * translates it back, because firewalls let outside clients reach pods only through translated connections.
 */
export function relayAliasOf(pod: string): string {
  const address = readAddress(pod)!;
  return formatAddress({ ...address, bits: address.bits ^ 1n });
}

/** Returns the rule of `service-rules.ts` that undoes `relayAliasOf`. */
export function relayAliasRule(family: Family): string {
  const match = `iifname "${relayLink}" ${family} daddr @pod-ranges fib daddr type != local`;
  return `${match} dnat to ${family} daddr ^ ${family === 'ip' ? '0.0.0.1' : '::1'}`;
}

/**
 * Returns text that replaces the table. A client may use one source port for two nodes at once, so the
 * connections from each node have their own conntrack zone. The chain `errors` returns this node's ICMP
 * errors about packets from the relay. The reverse-path filters of firewalls read the mark, so they must
 * run between the chains `restoring` and `steering`.
 * @param peers at least one
 */
export function relayRules(tunnel: string, peers: readonly RelayPeer[]): string {
  const list = (write: (peer: RelayPeer) => string): string => `{ ${peers.map(write).join(', ')} }`;
  const marks = list(({ address, mark }) => `${address} : ${mark}`);
  const addresses = list(({ address, mark }) => `${mark} : ${address}`);
  const zones = list(({ mark }) => `${mark} : ${mark - markBase}`);
  const isMarked = `mark & ${markMask} == ${markBase}`;
  const wrapped = `udp dport ${relayPort}`;
  return `table ${table}
delete table ${table}
table ${table} {
  chain wrapping {
    type route hook output priority raw;
    ip daddr ${anyPeer} ${wrapped} notrack ip daddr set meta mark map ${addresses} meta mark set 0
    tcp dport ${relayPort} meta mark set ip daddr map ${marks}
    tcp sport ${relayPort} meta mark set ip daddr map ${marks}
  }
  chain errors {
    type route hook output priority mangle;
    ct ${isMarked} ct direction reply ct original zone != 0 meta l4proto { icmp, icmpv6 } meta mark set ct mark
    ct ${isMarked} ct direction original ct original zone 0 meta l4proto { icmp, icmpv6 } meta mark set ct mark
  }
  chain unwrapping {
    type filter hook input priority -10;
    iifname "${tunnel}" ${wrapped} meta mark set ip saddr map ${marks} accept
    ${wrapped} drop
  }
  chain arriving {
    type filter hook prerouting priority raw;
    iifname "${tunnel}" ${wrapped} fib daddr type local notrack
    iifname "${relayLink}" ct original zone set meta mark map ${zones}
  }
  chain remembering {
    type filter hook prerouting priority mangle;
    iifname "${relayLink}" ct state new ct mark set meta mark
  }
  chain restoring {
    type filter hook prerouting priority -90;
    iifname "${relayLink}" meta mark set ct mark
  }
  chain steering {
    type filter hook prerouting priority 200;
    iifname "${relayLink}" meta mark set 0 return
    ct ${isMarked} meta mark set ct mark
  }
  chain forwarding {
    type filter hook forward priority -10;
    ${wrapped} ip daddr ${list(({ address }) => address)} drop
    iifname "${relayLink}" ct status ! dnat drop
    iifname "${relayLink}" ct state invalid drop
    oifname "${relayLink}" tcp flags & syn == syn tcp option maxseg size set ${maxSegmentBytes}
  }
  chain leaving {
    type filter hook postrouting priority 200;
    meta ${isMarked} oifname != "${relayLink}" drop
  }
}
`;
}

interface RelayFacts {
  readonly tunnel: string;
  readonly tunnelMtu: number;
  /** This node's IPv4 address in the pod network. */
  readonly nodeAddress: string;
}

/** Returns the helper's requests for one family. Those with `add` fail if they are repeated. */
export function relaySetup(
  family: Family,
  { tunnel, tunnelMtu, nodeAddress }: RelayFacts,
): readonly HelperRequest[] {
  const isIPv6 = family === 'ip6';
  const ip = (...lines: readonly string[]) =>
    ({ operation: 'ip', isIPv6, input: `${lines.join('\n')}\n` }) as const;
  const link = [
    ip(`link add ${relayLink} type vxlan dstport ${relayPort} external gpe`),
    ip(
      `link set ${relayLink} mtu ${Math.max(minMtu, tunnelMtu - wrapperBytes)} up`,
      `address replace ${linkAddress} dev ${relayLink} scope host`,
      `route replace ${anyPeer} dev ${tunnel} table ${relayRouting}`,
    ),
  ];
  return [
    ...(isIPv6 ? [] : link),
    { operation: 'allowRelay', isIPv6 },
    ip(
      `route replace default encap ip id 1 src ${nodeAddress} dst ${anyPeer} dev ${relayLink} table ${relayRouting}`,
    ),
    ip(`rule add fwmark ${markBase}/${markMask} priority ${relayRouting} table ${relayRouting}`),
  ];
}
