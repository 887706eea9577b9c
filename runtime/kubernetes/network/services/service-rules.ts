/**
 * The rules for Services, as text for `nft`. They never change while the node runs: Services and endpoints
 * are only elements of sets and maps. So the cost of a connection does not depend on the number of Services.
 * Pure.
 *
 * A rule chooses a place (`service-elements.ts`) and stores its number in the packet's mark, where the next
 * rule reads it. The mark is 0 again before other rules see the packet.
 */

import { ipv6Ranges, relayLink, tunnelPort } from '../../../base/cluster-network.ts';
import type { Family } from '../addresses.ts';
import { forOutside, fromPod, toPod } from '../link-matches.ts';
import { routedMark, toIngressMark } from '../node-network.ts';
import { relayAliasRule } from '../relay/relay-rules.ts';
import { type DnsAddresses, dnsRules } from './dns-rules.ts';
import {
  firstOutsidePosition,
  maxSinglePositions,
  sharedPositions,
  spreadPositions,
} from './service-elements.ts';

export interface ServiceFacts {
  readonly family: Family;
  /** This node's address as its pods see it. */
  readonly nodeAddress: string;
  /**
   * The address from which this node's ingress connects to pods. A translation to itself keeps later chains
   * from changing it: Istio would give it the address of the node's probes, which pass all of its policies.
   */
  readonly ingressSource: string;
  /** How pods reach the DNS server of their own node. Null if this family has none. */
  readonly dns: DnsAddresses | null;
  /** The interface that leads to the pods of other nodes. */
  readonly tunnel: string;
  /** TCP ports of this node that are never forwarded or refused. Default: none. */
  readonly managementPorts?: readonly number[];
}

export const table = 'trivet-services';

/** Matches packets that have ports. `nft` needs it to translate a port, and 1.0.6 also to look one up. */
const ported = 'meta l4proto { tcp, udp, sctp }';

/** The sets and maps that the agent fills. */
const sets = [
  'pod-ranges',
  'service-ranges',
  'node-addresses',
  'handed-over',
  'local-pairs',
  'refused',
  'node-refused',
  'range-refused',
  'restricted',
  'allowed-sources',
  'dns-with-backup',
  'ingress-ports',
  'spread',
  'named-targets',
];
const maps = [
  'links',
  'ingress-nodes',
  'dns-backups',
  'services',
  'services-outside',
  'endpoints',
  'other-ports',
  'spread-ports',
  'named-sources',
  'affinities',
  'node-services',
  'node-services-outside',
  'node-endpoints',
  'node-affinities',
  'remembered-places',
  'range-services',
  'range-services-outside',
  'range-endpoints',
  'relayed',
  'range-relayed',
];

/**
 * Returns text that writes the whole table again, without elements. Only the map `clients` keeps its
 * elements, for session affinity. `nft` refuses the text if another version of Trivet has declared the table
 * differently. In that case, the caller must delete the table first.
 */
export function serviceRules(facts: ServiceFacts): string {
  const { family } = facts;
  return [
    declarations(family),
    `flush table ${family} ${table}`,
    ...sets.map((name) => `flush set ${family} ${table} ${name}`),
    ...maps.map((name) => `flush map ${family} ${table} ${name}`),
    rules(facts),
  ].join('\n');
}

export function deletion(family: Family): string {
  return `table ${family} ${table}\ndelete table ${family} ${table}\n`;
}

/** Returns a rule that ignores the probes of other nodes, until the table is written again. */
export function silence(
  { family, nodeAddress }: Pick<ServiceFacts, 'family' | 'nodeAddress'>,
  port: number,
): string {
  return `add rule ${family} ${table} sources ${family} daddr ${nodeAddress} tcp dport ${port} drop\n`;
}

/** Returns a chain that remembers each client's endpoint for the given number of seconds. */
export function rememberingChain(family: Family, seconds: number): string {
  const addresses = `ct original ${family} saddr . ct original ${family} daddr`;
  const client = clientKey(family, `${addresses} . meta l4proto . ct original proto-dst`);
  return `table ${family} ${table} {
  chain remember-${seconds} {
    meta mark set ${family} daddr . meta l4proto . th dport map @remembered-places
    ${ported} update @clients { ${client} timeout ${seconds}s : meta mark }
    meta mark set 0
  }
}
`;
}

/**
 * Returns the key of the map `clients`. nft 1.0.6 cannot update a map whose keys have more than 16 bytes, so
 * IPv6 uses a hash. Two clients with the same hash only share a place.
 */
function clientKey(family: Family, fields: string): string {
  return family === 'ip' ? fields : `jhash ${fields} mod 4294967295 seed 1`;
}

function declarations(family: Family): string {
  const address = family === 'ip' ? 'ipv4_addr' : 'ipv6_addr';
  const service = `${address} . inet_proto . inet_service`;
  const nodePort = 'inet_proto . inet_service';
  const client = family === 'ip' ? `${address} . ${service}` : 'mark';
  return `table ${family} ${table} {
  set pod-ranges { type ${address}; flags interval; }
  set service-ranges { type ${address}; flags interval; }
  set node-addresses { type ${address}; }
  set handed-over { type ${address}; }
  set local-pairs { type ${address} . ${address}; }
  map links { type ifname : ${address}; }
  map services { type ${service} : verdict; }
  map services-outside { type ${service} : verdict; }
  map endpoints { type ${service} . mark : ${address} . inet_service; }
  map other-ports { type ${address} : ${address}; }
  set spread { type ${address}; }
  map spread-ports { type ${address} . mark : ${address}; }
  set named-targets { type ${address}; }
  map named-sources { type ${address} : ${address}; }
  map affinities { type ${service} : verdict; }
  map node-services { type ${nodePort} : verdict; }
  map node-services-outside { type ${nodePort} : verdict; }
  map node-endpoints { type ${nodePort} . mark : ${address} . inet_service; }
  map node-affinities { type ${nodePort} : verdict; }
  map range-services { type ${service} : verdict; flags interval; }
  map range-services-outside { type ${service} : verdict; flags interval; }
  map range-endpoints { type ${service} . mark : ${address}; flags interval; }
  set range-refused { type ${service}; flags interval; }
  map relayed { type ${service} . mark : mark; }
  map range-relayed { type ${service} . mark : mark; flags interval; }
  map remembered-places { type ${service} : mark; }
  map clients { type ${client} : mark; flags dynamic, timeout; size 262144; }
  set refused { type ${service}; }
  set node-refused { type ${nodePort}; }
  set restricted { type ${service}; }
  set allowed-sources { type ${service} . ${address}; flags interval; }
  set ingress-ports { type ${service}; }
  map ingress-nodes { type ${address} : ${address}; }
  set dns-alive { type ${address}; flags dynamic, timeout; size 64; }
  set dns-with-backup { type ${address}; }
  map dns-backups { type ${address} : ${address} . inet_service; }
  chain untracked-in { type filter hook prerouting priority raw; }
  chain untracked-out { type route hook output priority raw; }
  chain sources { type filter hook prerouting priority -110; }
  chain incoming { type nat hook prerouting priority dstnat; }
  chain outgoing { type nat hook output priority -100; }
  chain incoming-done { type filter hook prerouting priority -99; }
  chain outgoing-done { type filter hook output priority -99; }
  chain from-ingress { type nat hook postrouting priority 50; }
  chain leaving { type nat hook postrouting priority srcnat; }
}`;
}

function rules(facts: ServiceFacts): string {
  const { family, nodeAddress, ingressSource, tunnel, managementPorts = [] } = facts;
  const service = `${family} daddr . meta l4proto . th dport`;
  const client = clientKey(family, `${family} saddr . ${service}`);
  // A hash can be looked up only as a mark. The marks of other programs must stay as they are.
  const recall =
    family === 'ip'
      ? `meta mark set ${client} map @clients jump translate`
      : `meta mark 0 meta mark set ${client} jump recall`;
  const recallChain = `  chain recall {
    meta mark set meta mark map @clients jump translate
    meta mark set 0
  }`;
  // In a set of ranges, nft 1.0.6 cannot look up `meta l4proto`.
  const ranged = `${family} daddr . ct protocol . th dport`;
  const source = `${ranged} . ${family} saddr`;
  const loopback = family === 'ip' ? '127.0.0.0/8' : '::1';
  // A Service keeps its port also while it has no endpoints.
  const isNodePort = `fib daddr type local ${family} daddr != ${loopback} ${service} != @refused ${ranged} != @range-refused`;
  const isOutside = `${family} saddr != @pod-ranges`;
  const spareOwnPorts = [
    ...managementPorts.map((port) => `tcp dport ${port} fib daddr type local return`),
    // Only the tunnel's own packets are spared, so that a VPN in a pod can serve others on the same port.
    `udp sport ${tunnelPort} udp dport ${tunnelPort} ${family} saddr @node-addresses return`,
  ].join('\n    ');
  const dns = dnsRules(facts.dns, nodeAddress, tunnel);
  return `table ${family} ${table} {
  chain translate {
    ct mark set ${service} . meta mark map @relayed
    ${ported} dnat ${family} to ${service} . meta mark map @endpoints
    ct mark set ${ranged} . meta mark map @range-relayed
    dnat ${family} to ${ranged} . meta mark map @range-endpoints
    ${ported} dnat ${family} to meta l4proto . th dport . meta mark map @node-endpoints
  }
${positions().join('\n')}
${family === 'ip' ? '' : recallChain}
  chain incoming {
    ${relayAliasRule(family)}
    ct mark ${toIngressMark} dnat to ${family} daddr map @ingress-nodes
    ${spareOwnPorts}
${dns.translated}
    ${recall}
    ${isOutside} ${service} vmap @services-outside
    ${service} vmap @services
    ${isOutside} ${ranged} vmap @range-services-outside
    ${ranged} vmap @range-services
    ${isNodePort} ${isOutside} meta l4proto . th dport vmap @node-services-outside
    ${isNodePort} meta l4proto . th dport vmap @node-services
    goto unlisted
  }
  chain unlisted {
    dnat to ${family} daddr map @other-ports
    ${family} daddr @spread meta mark set numgen random mod ${spreadPositions} dnat ${family} to ${family} daddr . meta mark map @spread-ports
  }
  chain outgoing {
    ${spareOwnPorts}
${dns.translated}
    ${recall}
    ${service} vmap @services
    ${ranged} vmap @range-services
    ${isNodePort} meta l4proto . th dport vmap @node-services
    goto unlisted
  }
  chain from-outside {
    ${family} daddr { ${nodeAddress}, ${ingressSource} } drop
    ${family} daddr @service-ranges fib daddr type != local ct mark != ${routedMark} drop
  }
  chain sources {
    ${family === 'ip6' ? `ip6 daddr ${ipv6Ranges.gatewayAliases} drop` : ''}
    ${forOutside(tunnel, `${family} saddr @pod-ranges drop`)}
    ${forOutside(tunnel, 'ct state new jump from-outside')}
    iifname != "lo" ${family} daddr ${loopback} ct state new drop
    ${spareOwnPorts}
    ct state new ${service} @restricted ${source} != @allowed-sources drop
    ct state new ${service} @ingress-ports ${fromPod} fib daddr type != local ct mark set ${toIngressMark}
  }
  chain translated {
    meta mark set 0
    ${ported} ct original ${family} daddr . meta l4proto . ct original proto-dst vmap @affinities
    ${ported} meta l4proto . ct original proto-dst vmap @node-affinities
  }
  chain refuse {
    meta l4proto tcp reject with tcp reset
    reject
  }
  chain done {
    ct status dnat goto translated
    ${spareOwnPorts}
    ${service} @refused goto refuse
    ${ranged} @range-refused goto refuse
    ${isNodePort} meta l4proto . th dport @node-refused goto refuse
    ${family} daddr @service-ranges ${family} daddr != @handed-over fib daddr type != local goto refuse
  }
  chain incoming-done {
    ct state new jump done
  }
  chain outgoing-done {
    ct state new jump done
  }
  chain own-address {
    snat ${family} to oifname map @links
    masquerade
  }
  chain from-ingress {
    ${family} saddr ${ingressSource} ${toPod} snat to ${ingressSource}
  }
  chain leaving {
    ct status dnat ${family} saddr . ${family} daddr @local-pairs snat to ${nodeAddress}
    oifname "${tunnel}" ${isOutside} snat to ${nodeAddress}
    oifname { "lo", "${tunnel}", "${relayLink}" } return
    ${toPod} ${family} daddr @named-targets snat to ${family} saddr map @named-sources
    ${toPod} return
    ct status dnat ${isOutside} goto own-address
    ${family} saddr @pod-ranges ${family} daddr != @pod-ranges goto own-address
  }
  chain untracked-in {
    ${fromPod} fib saddr . iif oif missing drop
${dns.incoming}
  }
  chain untracked-out {
${dns.outgoing}
  }
}
`;
}

/** Returns the chains that choose a place at random: two chains for each number of places. */
function positions(): readonly string[] {
  const counts = [...Array.from({ length: maxSinglePositions }, (_, index) => index + 1), sharedPositions];
  return counts.flatMap((count) => [
    `  chain any-${count} { meta mark set numgen random mod ${count} goto translate; }`,
    `  chain outside-${count} { meta mark set numgen random mod ${count} offset ${firstOutsidePosition} goto translate; }`,
  ]);
}
