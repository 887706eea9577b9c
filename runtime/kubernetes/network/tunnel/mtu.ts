/** Derives the MTU of the tunnel and of pods from the machine's links. */
import { networkInterfaces } from 'node:os';
import { isClusterLink } from '../../../base/cluster-network.ts';
import { readOrEmpty } from '../../../base/files/optional-files.ts';

export interface Link {
  readonly name: string;
  readonly mtu: number;
  readonly hasDefaultRoute: boolean;
}

/** The headers of WireGuard over IPv6. */
const overheadBytes = 80;
/** Below this MTU, the kernel switches off IPv6 on an interface. */
const minMtu = 1280;
/** Jumbo frames are not used, because a link's MTU does not tell what the path and the other node accept. */
const maxMtu = 1500 - overheadBytes;

/**
 * Returns the largest packet that fits through the tunnel without fragments. Pure.
 * @param link the link that the tunnel uses. Null stands for the links with a default route, or else the
 * link with the largest MTU.
 */
export function mtuOver(links: readonly Link[], link: string | null = null): number {
  if (links.length === 0) return maxMtu;
  const used = links.filter(({ name, hasDefaultRoute }) => (link === null ? hasDefaultRoute : name === link));
  const linkMtu = Math.min(Math.max(...links.map(({ mtu }) => mtu)), ...used.map(({ mtu }) => mtu));
  return Math.max(minMtu, Math.min(maxMtu, linkMtu - overheadBytes));
}

/** Returns the machine's own links that have an address. */
export function readLinks(names = Object.keys(networkInterfaces()), root = ''): readonly Link[] {
  // A link can disappear while its file is read, and IPv6 can be switched off.
  const defaults = [
    ...readOrEmpty(`${root}/proc/net/route`).matchAll(/^(\S+)\t0{8}\t(?:\S+\t){5}0{8}\t/gm),
    ...readOrEmpty(`${root}/proc/net/ipv6_route`).matchAll(/^0{32} 00 .* (\S+)$/gm),
  ].map(([, name]) => name);
  return names
    .filter((name) => name !== 'lo' && !isClusterLink(name))
    .map((name) => ({
      name,
      mtu: Number(readOrEmpty(`${root}/sys/class/net/${name}/mtu`)),
      hasDefaultRoute: defaults.includes(name),
    }))
    .filter(({ mtu }) => mtu > 0);
}
