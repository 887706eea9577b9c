/**
 * Tells the node's WireGuard interface from the user's own. A name proves nothing, because `wg0` is also the
 * usual name of a VPN. The node's interface is the one with the node's key.
 */
import { existsSync, readFileSync } from 'node:fs';
import { type TunnelName, tunnelNames, tunnelPort } from '../../base/cluster-network.ts';
import { readTunnelName, tunnelKeyFile } from '../../base/files/tunnel-files.ts';
import { publicKeyIn } from '../../base/files/tunnel-key.ts';
import type { Machine } from './machine.ts';
import { installPaths } from './paths.ts';

export type TunnelFacts = ReturnType<typeof observeTunnel>;

export function observeTunnel(machine: Machine) {
  const data = machine.at(installPaths.data);
  const key = machine.isRoot ? publicKeyIn(tunnelKeyFile(data)) : null;
  const present = Object.values(tunnelNames).filter((name) =>
    existsSync(machine.at(`/sys/class/net/${name}`)),
  );
  const own = present.filter((name) => {
    const shown = machine.run('wg', ['show', name, 'public-key']).output.trim();
    // The agent creates the interface first, and may have been stopped before it has set the key.
    return key !== null && (shown === key || (shown === '(none)' && name === tunnelNames.current));
  });
  const isForeign = (name: TunnelName): boolean => present.includes(name) && !own.includes(name);
  // The data of a removed installation may be older than the user's `wg0`.
  const name = isForeign(tunnelNames.legacy) ? tunnelNames.current : readTunnelName(data);
  return {
    /** The name that the node must use. */
    name,
    /** The node's interfaces that exist now. */
    own,
    /** Whether an interface of somebody else has this name. */
    isNameTaken: isForeign(name),
    /** Whether somebody else uses the tunnel's UDP port. */
    isPortTaken: own.length === 0 && isPortOpen(machine),
  };
}

function isPortOpen(machine: Machine): boolean {
  const socket = new RegExp(`^ *\\d+: \\w+:${tunnelPort.toString(16)} `, 'im');
  const tables = ['udp', 'udp6'].map((table) => machine.at(`/proc/net/${table}`));
  return tables.some((file) => existsSync(file) && socket.test(readFileSync(file, 'utf8')));
}
