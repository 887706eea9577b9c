/**
 * The rules that keep a machine from being a router, as text for `nft`. They name only links, so they need
 * no data of the cluster. `services/service-rules.ts` closes the cluster IPs. Pure.
 */
import { type ForwardingException, readPlace } from '../../../config/boundary-schema.ts';
import { fromPod, placeMatch, sourceMatch, toPod } from '../link-matches.ts';
import { routedMark } from '../node-network.ts';

/** An image's `forwarding.nft` creates this table at boot. */
export const forwardingTable = 'inet trivet-forwarding';

export interface ForwardingFacts {
  readonly tunnel: string;
  readonly exceptions: readonly ForwardingException[];
  /** The families that a host forwards for purposes of its own. Only the pods are closed for them. */
  readonly ownFamilies: readonly ('ipv4' | 'ipv6')[];
}

/**
 * The links that CNI plugins, container engines and hypervisors make for their guests. Their owners find
 * forwarding switched on, and would not work if their packets were dropped.
 */
const guestLinks = ['cni', 'veth', 'docker', 'br-', 'podman', 'virbr', 'lxcbr', 'lxdbr', 'incusbr'];

const replacement = `table ${forwardingTable}\ndelete table ${forwardingTable}\n`;

/** For a machine that has nothing to forward. The kernel then need not track connections. */
export const noForwardingRules = `${replacement}table ${forwardingTable} {
  chain forward {
    type filter hook forward priority -10;
    drop
  }
}
`;

/** Returns text that replaces the table in one transaction. */
export function forwardingRules({ tunnel, exceptions, ownFamilies }: ForwardingFacts): string {
  const toCluster = [toPod, `oifname "${tunnel}"`];
  const passed = exceptions.flatMap(({ from, to }) =>
    (to === 'pods' ? toCluster : [placeMatch(readPlace(to), 'to') ?? []].flat()).map(
      (destination) => `${sourceMatch(from)} ${destination} accept`,
    ),
  );
  const forward = [
    'ct state established,related accept',
    'ct status dnat accept',
    `${fromPod} accept`,
    `iifname "${tunnel}" accept`,
    ...passed,
    ...toCluster.map((match) => `${match} drop`),
    ...ownFamilies.map((family) => `meta nfproto ${family} accept`),
    ...guestLinks.map((prefix) => `iifname "${prefix}*" accept`),
    // With br_netfilter, frames between the ports of one bridge come here too. nft cannot compare two links.
    'meta iifkind "bridge" update @bridges { iif . iif }',
    'iif . oif @bridges accept',
    'drop',
  ];
  return `${replacement}table ${forwardingTable} {
  set bridges { type iface_index . iface_index; flags dynamic, timeout; timeout 10s; size 1024; }
  chain routed {
    type filter hook prerouting priority -120;
    ${exceptions.flatMap(markingRules).join('\n    ')}
  }
  chain forward {
    type filter hook forward priority -10;
    ${forward.join('\n    ')}
  }
}
`;
}

/** Marks the connections that may go to a cluster IP. Its translation then passes the chain `forward`. */
function markingRules({ from, to }: ForwardingException): readonly string[] {
  const place = readPlace(to);
  if (place?.kind !== 'services' && place?.kind !== 'range') return [];
  const match = `${sourceMatch(from)} ${placeMatch(place, 'to') ?? ''}`;
  return [`${match} ct state new fib daddr type != local ct mark set ${routedMark}`];
}
