/** Finds the firewalls of a host, and brings Trivet's entries in them up to date. */
import { findListeners } from '../listeners.ts';
import { findProgram, type Machine } from '../machine.ts';
import { observeTunnel } from '../observe-tunnel.ts';
import {
  type Entries,
  type FirewallMode,
  type FirewallNeeds,
  noEntries,
  planEntries,
  podPorts,
  portText,
} from './entries.ts';
import { isFirewalldActive, removeStoredRules, updateFirewalld } from './firewalld.ts';
import { updateIptables } from './iptables.ts';
import { isUfwActive, updateUfw } from './ufw.ts';

/**
 * Returns sentences that tell a person what is reachable now.
 * @throws InstallError if the program of a firewall fails
 */
export function updateFirewall(
  machine: Machine,
  needs: FirewallNeeds,
  mode: FirewallMode,
): readonly string[] {
  const { name: tunnel } = observeTunnel(machine);
  // An open port would expose the other program.
  const taken = findListeners(machine).filter(({ port }) => needs.tcpPorts.includes(port));
  const free = {
    ...needs,
    tcpPorts: needs.tcpPorts.filter((one) => !taken.some(({ port }) => port === one)),
  };
  const firewalls = mode === 'none' ? [] : writeEntries(machine, planEntries(free, mode, tunnel));
  return [
    ...describe(planEntries(free, 'all', tunnel), firewalls, mode),
    ...taken.map(
      ({ port, program }) =>
        `Trivet does not open TCP port ${port}, because ${program ?? 'another program'} listens there.`,
    ),
  ];
}

/** Includes firewalls that are switched off. Throws `InstallError`. */
export function removeFirewallEntries(machine: Machine): void {
  const none = noEntries(observeTunnel(machine).name);
  if (findProgram(machine, 'ufw') !== null) updateUfw(machine, none);
  if (isFirewalldActive(machine)) updateFirewalld(machine, none);
  else if (findProgram(machine, 'firewall-offline-cmd') !== null) removeStoredRules(machine);
  updateIptables(machine, none);
}

/** Returns the names of the firewalls that have got the entries. */
function writeEntries(machine: Machine, entries: Entries): readonly string[] {
  const [hasUfw, hasFirewalld] = [isUfwActive(machine), isFirewalldActive(machine)];
  if (hasUfw) updateUfw(machine, entries);
  if (hasFirewalld) updateFirewalld(machine, entries);
  const hasDocker = findProgram(machine, 'dockerd') !== null;
  const hasIptables = updateIptables(machine, entries, { hasUfw, hasDocker }) && !hasUfw;
  return [
    ...(hasUfw ? ['ufw'] : []),
    ...(hasFirewalld ? ['firewalld'] : []),
    ...(hasIptables ? ['iptables'] : []),
  ];
}

function describe(needed: Entries, firewalls: readonly string[], mode: FirewallMode): readonly string[] {
  const { ports, hasPods, podRanges, tunnel } = needed;
  const [names, list] = [firewalls.join(' and '), ports.map(portText).join(', ')];
  const opensPorts = mode === 'all' && firewalls.length > 0;
  const ofPorts = opensPorts
    ? `Trivet has its own entries in ${names}. Everybody who reaches this machine can reach its ports ${list}, and those of addons that you enable.`
    : `If a firewall protects this machine, it must let the other nodes and their clients reach the ports ${list}.`;
  if (!hasPods) return [ofPorts];
  const pods = `the pods (${[...podRanges, `interfaces pod… and ${tunnel}`].join(', ')})`;
  return [
    ofPorts,
    firewalls.length > 0
      ? `Packets of ${pods} pass ${names}, so node ports and the host ports of pods are reachable too.`
      : `A firewall must also forward the packets of ${pods}, and let them reach the ports ${podPorts.map(portText).join(', ')}.`,
  ];
}
