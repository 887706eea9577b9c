/** Finds the interface on which this machine can hold a floating address. */
import { machineInterfaces } from '../../../base/cluster-network.ts';
import { readFileSync } from '../../../base/host/files.ts';
import { os } from '../../../base/host/system.ts';
import { formatAddress, isInRange, readSpan } from '../../../base/ip-address.ts';
import { normalRange } from '../../../kubernetes/network/addresses.ts';

export interface SiteLink {
  readonly name: string;
  /** The machine's own address, with the length of the prefix. */
  readonly cidr: string;
  /** Whether the kernel ignores ARP requests for addresses on `lo`. */
  readonly ignoresArp: boolean;
}

/** `unusable`: no node can hold the address. `elsewhere`: another node may. `problem` is a full sentence. */
export type Placement =
  | { readonly kind: 'link'; readonly link: string }
  | { readonly kind: 'unusable' | 'elsewhere'; readonly problem: string };

/** Returns the networks of the interfaces that have a carrier and a MAC. */
export function readSiteLinks(): readonly SiteLink[] {
  return Object.entries(machineInterfaces(os.networkInterfaces())).flatMap(([label, addresses]) => {
    const [name = ''] = label.split(':');
    return addresses.flatMap(({ family, internal, cidr, mac }) => {
      if (internal || cidr === null || mac === '00:00:00:00:00:00') return [];
      if (family === 'IPv4') return { name, cidr, ignoresArp: ignoresArp('all') || ignoresArp(name) };
      // DHCPv6 gives an address without the length of its network.
      return cidr.startsWith('fe80:') ? [] : { name, cidr: cidr.replace(/\/128$/, '/64'), ignoresArp: false };
    });
  });
}

export function place(address: string, links: readonly SiteLink[]): Placement {
  if (links.some(({ cidr }) => cidr.startsWith(`${address}/`)))
    return { kind: 'unusable', problem: `${address} is the address of a machine: choose a free one.` };
  const link = links.find(({ cidr }) => isInRange(address, cidr));
  const network = readSpan(link?.cidr ?? '');
  if (link === undefined || network === null) {
    const all = links.map(({ cidr }) => networkOf(cidr)).join(', ') || 'none';
    const problem = `${address} is outside of the machine’s networks (${all}): choose an address in one of them.`;
    return { kind: 'elsewhere', problem };
  }
  if ([network.first, network.last].some((bits) => formatAddress({ ...network, bits }) === address)) {
    const problem = `${address} is the first or last address of ${networkOf(link.cidr)}: choose another one.`;
    return { kind: 'unusable', problem };
  }
  if (!link.ignoresArp) return { kind: 'link', link: link.name };
  const problem = `The machine would not answer for ${address}: set the sysctls net.ipv4.conf.all.arp_ignore and net.ipv4.conf.${link.name}.arp_ignore to 0.`;
  return { kind: 'elsewhere', problem };
}

function networkOf(cidr: string): string {
  const range = normalRange(cidr);
  return `${range?.text}/${range?.length}`;
}

function ignoresArp(name: string): boolean {
  try {
    return Number(readFileSync(`/proc/sys/net/ipv4/conf/${name}/arp_ignore`, 'utf8')) !== 0;
  } catch {
    // The interface has just disappeared.
    return false;
  }
}
