/**
 * The rules that keep pods from the destinations in `cluster.blockedForPods`, as text for `nft`. They run
 * after the translation of Services, so a Service is no way around them. Pure.
 */
import type { Destination } from '../../../config/blocked-destinations.ts';
import { byFamily, normalRange } from '../addresses.ts';
import { fromPod } from '../link-matches.ts';
import { dnsListener, dnsPort, toIngressMark } from '../node-network.ts';

/** The table serves both families, because a pod without an IPv6 address still has a link-local one. */
export const table = 'inet trivet-blocked';

/** A kernel that forwards no IPv6 would accept a pod as its router (CVE-2020-10749), whatever the setting. */
const baseTable = `table ${table}
delete table ${table}
table ${table} {
  chain routers {
    type filter hook input priority -98;
    icmpv6 type { nd-router-advert, nd-redirect } ${fromPod} drop
  }
}
`;

/**
 * Returns text that replaces the table in one transaction.
 * @param nodeAddresses the addresses of all nodes, also those in the pod network
 */
export function blockingRules(
  destinations: readonly Destination[],
  nodeAddresses: readonly string[],
): string {
  if (destinations.length === 0) return baseTable;
  const rules = (chosen: readonly Destination[]): string =>
    chosen
      .flatMap(({ hosts, port, floating = [] }) => {
        const ports = port === null ? '' : ` meta l4proto { tcp, udp, sctp } th dport ${port}`;
        return hostMatches(hosts, [...nodeAddresses, ...floating]).map(
          (match) => `    ${match}${ports} goto refuse`,
        );
      })
      .join('\n');
  // Replies pass, because Azure's load balancers probe from a blocked address. Port 53 passes, because
  // several clouds have their name server at the metadata address. The cluster's own DNS always passes.
  return `${baseTable}table ${table} {
  chain refuse {
    meta l4proto tcp reject with tcp reset
    reject
  }
  chain from-pod {
    ct direction reply return
    ip daddr ${dnsListener} return
    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } return
${rules(destinations.filter(({ port }) => port !== null))}
    meta l4proto { tcp, udp } th dport 53 return
    ct status dnat udp dport ${dnsPort} ct original proto-dst 53 return
${rules(destinations.filter(({ port }) => port === null))}
  }
  chain to-ingress {
    type filter hook prerouting priority -105;
    ${fromPod} ct mark ${toIngressMark} jump from-pod
  }
  chain incoming {
    type filter hook prerouting priority -98;
    ct mark ${toIngressMark} return
    ${fromPod} jump from-pod
  }
}
`;
}

function hostMatches(hosts: string, nodeAddresses: readonly string[]): readonly string[] {
  if (hosts !== 'nodes') {
    const range = normalRange(hosts);
    return range === null ? [] : [`${range.family} daddr ${range.text}/${range.length}`];
  }
  const others = byFamily(nodeAddresses).map(
    ([family, own]) => `${family} daddr { ${own.toSorted().join(', ')} }`,
  );
  // The only link-local neighbour of a pod is its node.
  return ['fib daddr type local', 'ip6 daddr fe80::/10', ...others];
}
