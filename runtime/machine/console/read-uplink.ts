/** Reads the state of the machine's connection from the kernel's tables. It sends no packet. */

import { machineInterfaces } from '../../base/cluster-network.ts';
import { readFileSync } from '../../base/host/files.ts';
import { os } from '../../base/host/system.ts';
import { orNull } from '../../base/or-null.ts';
import { defaultRouters, resolvedNeighbours } from '../updates/probe-router.ts';
import { usableAddresses } from './facts.ts';
import type { Uplink } from './summary.ts';

/** The texts of the files in /proc/net. */
type Tables = Readonly<Record<'route' | 'ipv6_route' | 'arp', string>>;

export function readUplink(): Uplink {
  // The console's unit hides /proc/net, but not the process's own folder.
  const read = (name: string) => orNull(() => readFileSync(`/proc/self/net/${name}`, 'latin1')) ?? '';
  const hasLink = usableAddresses(machineInterfaces(os.networkInterfaces())).length > 0;
  return hasLink
    ? uplinkIn({ route: read('route'), ipv6_route: read('ipv6_route'), arp: read('arp') })
    : 'noLink';
}

/** A router is silent if the kernel has asked for its address in vain. */
export function uplinkIn({ route, ipv6_route, arp }: Tables): Uplink {
  const hasDefault =
    /^\S+\t0{8}\t(?:\S+\t){5}0{8}\t/m.test(route) || /^0{32} 00 .* (?!lo$)\S+$/m.test(ipv6_route);
  if (!hasDefault) return 'noRouter';
  const [routers, resolved] = [defaultRouters(route), resolvedNeighbours(arp)];
  const isSilent = (router: string) => arp.includes(`\n${router} `) && !resolved.includes(router);
  return routers.length > 0 && routers.every(isSilent) ? 'silentRouter' : 'connected';
}
