/** Chooses the DNS settings of a pod, which become its /etc/resolv.conf. (pkg/kubelet/network/dns) Pure. */

import { isLoopback } from '../../../base/ip-address.ts';
import type { PodDNSConfigOption, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { DnsSettings } from './machine-dns.ts';
import { zone } from './zone.ts';

/**
 * The C library uses at most three name servers, and Kubernetes allows 32 search domains. Further entries are
 * dropped.
 */
const [maxServers, maxSearches] = [3, 32];
/** A name with fewer than five dots is first looked up in the domains of the cluster. */
const clusterOptions = ['ndots:5'];

/**
 * @param machine the settings of the machine
 * @param server the address of the cluster's DNS server
 */
export function podDns(
  { dnsPolicy = 'ClusterFirst', dnsConfig, hostNetwork = false }: PodSpec,
  namespace: string,
  machine: DnsSettings,
  server: string,
): DnsSettings {
  const asMachine = dnsPolicy === 'Default' || (dnsPolicy === 'ClusterFirst' && hostNetwork);
  const domains = [`${namespace}.svc.${zone}`, `svc.${zone}`, zone, ...machine.searches];
  const cluster = { servers: [server], searches: domains, options: clusterOptions };
  const none = { servers: [], searches: [], options: [] };
  // A pod with its own network reaches a server on the machine's loopback only through the cluster's server.
  const reachable = machine.servers.map((one) => (!hostNetwork && isLoopback(one) ? server : one));
  const base = dnsPolicy === 'None' ? none : asMachine ? { ...machine, servers: reachable } : cluster;
  return {
    servers: [...new Set([...base.servers, ...(dnsConfig?.nameservers ?? [])])].slice(0, maxServers),
    searches: [...new Set([...base.searches, ...(dnsConfig?.searches ?? [])])].slice(0, maxSearches),
    options: mergeOptions(base.options, dnsConfig?.options ?? []),
  };
}

/** An option of the pod replaces the base option with the same name. */
function mergeOptions(base: readonly string[], own: readonly PodDNSConfigOption[]): readonly string[] {
  const options = new Map(base.map((option) => [option.split(':')[0], option]));
  for (const { name = '', value } of own) options.set(name, value ? `${name}:${value}` : name);
  return [...options.values()];
}
