/**
 * `trivet firewall`: updates Trivet's entries in the firewall of a host. `trivet-firewall.service` runs it.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { readTextIfPresent } from '../base/files/durable.ts';
import { messageOf } from '../base/message-of.ts';
import { forwardingTable } from '../kubernetes/network/boundary/forwarding-rules.ts';
import { firewallFiles, readNeeds } from '../machine/install/firewall/firewall-files.ts';
import { updateFirewall } from '../machine/install/firewall/update-firewall.ts';
import { dropUnreadableTables, listOwnTables } from '../machine/install/own-tables.ts';
import { readRecord } from '../machine/install/record.ts';
import { thisMachine } from '../machine/install/this-machine.ts';
import { CommandError } from './words/command-error.ts';

const forwarding = '/proc/sys/net/ipv4/ip_forward';

export function firewallCommand(): void {
  const machine = thisMachine();
  if (!machine.isRoot)
    throw new CommandError('Only root can change a firewall: repeat the command with sudo.');
  // A request that arrives from now on starts the service again.
  rmSync(firewallFiles.request, { force: true });
  const record = readRecord(machine);
  if (record === null)
    throw new CommandError(
      'This command is for machines with "trivet install". An image of Trivet has no other firewall.',
    );
  const needs = readNeeds(firewallFiles.needs);
  if (needs === null)
    throw new CommandError(`${firewallFiles.needs} is missing or damaged: repeat trivet install.`);
  try {
    dropUnreadableTables(machine);
    const isOff = needs.podRange !== null && readTextIfPresent(forwarding)?.trim() === '0';
    // At boot, this runs before the agent has written the rules that keep the host from being a router.
    if (isOff && listOwnTables(machine).includes(forwardingTable)) writeFileSync(forwarding, '1');
    process.stdout.write(`${updateFirewall(machine, needs, record.firewall ?? 'pods').join('\n')}\n`);
    rmSync(firewallFiles.failure, { force: true });
  } catch (error) {
    writeFileSync(firewallFiles.failure, messageOf(error));
    throw new CommandError(messageOf(error));
  }
}
