/** The user's choices outlast a removal that keeps the data, and apply to the next installation. */
import { existsSync, rmSync } from 'node:fs';
import { readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import { type FirewallMode, firewallModes } from './firewall/entries.ts';
import type { Machine } from './machine.ts';
import { installPaths } from './paths.ts';

const firewallFile = `${installPaths.data}/kept-firewall`;

export function keepChoices(machine: Machine, firewall: FirewallMode): void {
  if (!existsSync(machine.at(installPaths.data))) return;
  const config = readTextIfPresent(machine.at(installPaths.config));
  if (config !== null) writeFileDurably(machine.at(installPaths.keptConfig), config, 0o600);
  writeFileDurably(machine.at(firewallFile), firewall, 0o600);
}

export function readKeptChoices(machine: Machine) {
  const firewall = readTextIfPresent(machine.at(firewallFile));
  return {
    config: readTextIfPresent(machine.at(installPaths.keptConfig)),
    firewall: firewallModes.find((mode) => mode === firewall),
  };
}

export function forgetChoices(machine: Machine): void {
  for (const file of [installPaths.keptConfig, firewallFile]) rmSync(machine.at(file), { force: true });
}
