/** Lists the networks of the site on which this machine answers and asks for `.local` names. */
import { machineInterfaces } from '../../base/cluster-network.ts';
import { os } from '../../base/host/system.ts';

/** Returns this machine's IPv4 addresses, each with its prefix length. */
export function ownNetworks(): readonly string[] {
  const all = Object.values(machineInterfaces(os.networkInterfaces())).flat();
  return all.flatMap(({ family, internal, cidr }) => (family === 'IPv4' && !internal && cidr) || []);
}
