/** Describes what a node needs from the firewall of its host, for any kind of firewall. Pure. */
import * as z from 'zod';
import {
  ipv6Ranges,
  readAddressRange,
  relayPort,
  type TunnelName,
  tunnelPort,
} from '../../../base/cluster-network.ts';

/** `all` opens the node's ports and the paths of its pods, `pods` only these paths. */
export const firewallModes = ['all', 'pods', 'none'] as const;
export type FirewallMode = (typeof firewallModes)[number];

/** The agent writes this, and a service with all rights reads it. So no text may pass unchecked. */
export const needsSchema = z.object({
  tcpPorts: z.array(z.int().min(1).max(65_535)).max(50),
  hasContainers: z.boolean(),
  /** Null until the cluster has chosen it. */
  podRange: z
    .string()
    .refine((text) => readAddressRange(text)?.text === text)
    .nullable(),
});
export type FirewallNeeds = z.infer<typeof needsSchema>;

export interface Port {
  readonly protocol: 'tcp' | 'udp';
  readonly number: number;
}

export interface Entries {
  /** Everybody may reach these ports. */
  readonly ports: readonly Port[];
  /** Whether pods will run. Their ranges may still be unknown. */
  readonly hasPods: boolean;
  /** These addresses may be forwarded, and may reach `podPorts`. */
  readonly podRanges: readonly string[];
  readonly tunnel: TunnelName;
}

/** The node's DNS server, the closed port at which other nodes probe this one, and the relay. */
export const podPorts: readonly Port[] = [
  { protocol: 'udp', number: 10_053 },
  { protocol: 'tcp', number: 10_053 },
  { protocol: 'tcp', number: 1 },
  { protocol: 'udp', number: relayPort },
  { protocol: 'tcp', number: relayPort },
];
const discoveryPort = 5353;

export function planEntries(needs: FirewallNeeds, mode: 'all' | 'pods', tunnel: TunnelName): Entries {
  const { tcpPorts, hasContainers, podRange } = needs;
  const ports: Port[] = [
    ...[...new Set(tcpPorts)].sort((a, b) => a - b).map((number) => ({ protocol: 'tcp' as const, number })),
    { protocol: 'udp', number: discoveryPort },
    ...(hasContainers ? [{ protocol: 'udp' as const, number: tunnelPort }] : []),
  ];
  const podRanges = hasContainers && podRange !== null ? [podRange, ipv6Ranges.pods] : [];
  return { ports: mode === 'all' ? ports : [], hasPods: hasContainers, podRanges, tunnel };
}

export function noEntries(tunnel: TunnelName): Entries {
  return { ports: [], hasPods: false, podRanges: [], tunnel };
}

export function portText({ number, protocol }: Port): string {
  return `${number}/${protocol}`;
}
