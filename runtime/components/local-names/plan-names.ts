/** Decides which `.local` names this node answers, and with which addresses. Pure. */

import { isIPv4 } from 'node:net';
import { isInRange } from '../../base/ip-address.ts';
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Ingress } from '../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';

export interface LocalName {
  readonly addresses: readonly string[];
  /** Whether other nodes answer with other addresses. */
  readonly isShared: boolean;
}

export interface ObservedNames {
  readonly cluster: { readonly name: string; readonly address?: string | undefined };
  readonly ingresses: readonly Ingress[];
  readonly nodeAddresses: ReadonlySet<string>;
  readonly ownAddresses: readonly string[];
}

/** Only a node itself announces its own address, so that a lost node drops out even without a quorum. */
export function planNames({
  cluster,
  ingresses,
  nodeAddresses,
  ownAddresses,
}: ObservedNames): ReadonlyMap<string, LocalName> {
  const names = new Map<string, LocalName>();
  for (const { spec, status } of ingresses) {
    const all = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip = '' }) => (isIPv4(ip) ? ip : []));
    const addresses = all.filter((address) => ownAddresses.includes(address) || !nodeAddresses.has(address));
    const isShared = all.some((address) => nodeAddresses.has(address));
    for (const { host = '' } of spec?.rules ?? [])
      if (addresses.length > 0 && /^([a-z0-9-]{1,63}\.)+local$/.test(host))
        names.set(host, { addresses, isShared });
  }
  if (cluster.address && isIPv4(cluster.address))
    names.set(`${cluster.name}.local`, { addresses: [cluster.address], isShared: false });
  return names;
}

/**
 * Answers with this machine's own address instead of a floating one that is outside of its networks, as after
 * a new router. Addresses of other load balancers stay, because they may be routed.
 */
export function withFallback(
  names: ReadonlyMap<string, LocalName>,
  floating: ReadonlySet<string>,
  networks: readonly string[],
): ReadonlyMap<string, LocalName> {
  const isDead = (address: string) =>
    floating.has(address) && !networks.some((cidr) => isInRange(address, cidr));
  const addresses = networks
    .map((cidr) => cidr.split('/')[0] ?? '')
    .filter((one) => !one.startsWith('169.254.'));
  if (addresses.length === 0) return names;
  return new Map(
    [...names].map(([name, one]) => [
      name,
      one.addresses.every(isDead) ? { addresses, isShared: true } : one,
    ]),
  );
}

/**
 * Returns the addresses of the names for this node's pods. They get the cluster address of the ingress where
 * that leads to the same routes, because it depends on neither the site's network nor another machine.
 */
export function planPodNames(
  observed: ObservedNames,
  ingress: Service | null,
): ReadonlyMap<string, readonly string[]> {
  const { clusterIPs = [] } = ingress?.spec ?? {};
  const floating = (ingress?.status?.loadBalancer?.ingress ?? []).map(({ ip }) => ip);
  // Beside a floating ingress, a name with the nodes' addresses belongs to another controller.
  const leadsHere = (address: string): boolean =>
    observed.nodeAddresses.has(address)
      ? observed.ownAddresses.includes(address) && (floating.length === 0 || floating.includes(address))
      : floating.includes(address);
  return new Map(
    [...planNames({ ...observed, nodeAddresses: new Set() })].map(([name, { addresses }]) => [
      name,
      clusterIPs.length > 0 && addresses.some(leadsHere) ? clusterIPs : addresses,
    ]),
  );
}

/** Adds the names that this node only probes, because its pods get them. */
export function withProbed(
  names: ReadonlyMap<string, LocalName>,
  ofPods: Iterable<string>,
): ReadonlyMap<string, LocalName> {
  const probed = [...ofPods].map((name): [string, LocalName] => [name, { addresses: [], isShared: true }]);
  return new Map([...probed, ...names]);
}

/**
 * Returns the names that pods get: a new one only after no device has answered for it.
 * @param before null when the agent starts. Running pods then keep their names during the probes.
 */
export function ownedNames(
  names: readonly string[],
  before: ReadonlySet<string> | null,
  ownerOf: (name: string) => 'cluster' | 'device' | null,
): ReadonlySet<string> {
  const wasOwned = (name: string) => before?.has(name) ?? true;
  return new Set(names.filter((name) => (ownerOf(name) ?? (wasOwned(name) && 'cluster')) === 'cluster'));
}
