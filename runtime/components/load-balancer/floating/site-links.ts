/** Finds the interface on which this machine can hold a floating address. */
import { addressText, machineInterfaces, readAddressRange } from '../../../base/cluster-network.ts';
import { readFileSync } from '../../../base/host/files.ts';
import { os } from '../../../base/host/system.ts';
import { isInRange } from '../../../config/addons/address-pool.ts';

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

/** Returns the IPv4 networks of the interfaces that have a carrier and a MAC. */
export function readSiteLinks(): readonly SiteLink[] {
  return Object.entries(machineInterfaces(os.networkInterfaces())).flatMap(([label, addresses]) => {
    const [name = ''] = label.split(':');
    return addresses.flatMap(({ family, internal, cidr, mac }) => {
      if (family !== 'IPv4' || internal || cidr === null || mac === '00:00:00:00:00:00') return [];
      return { name, cidr, ignoresArp: ignoresArp('all') || ignoresArp(name) };
    });
  });
}

export function place(address: string, links: readonly SiteLink[]): Placement {
  if (links.some(({ cidr }) => cidr.startsWith(`${address}/`)))
    return { kind: 'unusable', problem: `${address} is the address of a machine: choose a free one.` };
  const link = links.find(({ cidr }) => isInRange(address, cidr));
  const network = readAddressRange(link?.cidr ?? '');
  if (link === undefined || network === null) {
    const all = links.map(({ cidr }) => readAddressRange(cidr)?.text).join(', ') || 'none';
    const problem = `${address} is outside of the machine’s networks (${all}): choose an address in one of them.`;
    return { kind: 'elsewhere', problem };
  }
  if ([network.first, network.first + network.size - 1].map(addressText).includes(address)) {
    const problem = `${address} is the first or last address of ${network.text}: choose another one.`;
    return { kind: 'unusable', problem };
  }
  if (!link.ignoresArp) return { kind: 'link', link: link.name };
  const problem = `The machine would not answer for ${address}: set the sysctls net.ipv4.conf.all.arp_ignore and net.ipv4.conf.${link.name}.arp_ignore to 0.`;
  return { kind: 'elsewhere', problem };
}

function ignoresArp(name: string): boolean {
  try {
    return Number(readFileSync(`/proc/sys/net/ipv4/conf/${name}/arp_ignore`, 'utf8')) !== 0;
  } catch {
    // The interface has just disappeared.
    return false;
  }
}
