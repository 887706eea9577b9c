/** The user's choices outlast a removal that keeps the data, and apply to the next installation. */

import { existsSync, rmSync } from 'node:fs';
import { readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import { orNull } from '../../base/or-null.ts';
import { protocol } from '../../base/protocol.ts';
import { pathsOfPackage, readImageFacts } from '../updates/device.ts';
import { firewallModes } from './firewall/entries.ts';
import { keepVersion, keptVersionFile } from './kept-version.ts';
import type { Machine } from './machine.ts';
import { installPaths } from './paths.ts';
import type { InstallationRecord } from './record.ts';

const firewallFile = `${installPaths.data}/kept-firewall`;

export function keepChoices(machine: Machine, { firewall = 'pods', version }: InstallationRecord): void {
  if (!existsSync(machine.at(installPaths.data))) return;
  const image = orNull(() => readImageFacts(pathsOfPackage(machine.at(installPaths.library))));
  // A repeated removal finds no image any more, and must not replace its name.
  if (image !== null || !existsSync(machine.at(keptVersionFile)))
    keepVersion(machine, { name: image?.name ?? null, version: image?.version ?? version, protocol });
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
  for (const file of [installPaths.keptConfig, firewallFile, keptVersionFile])
    rmSync(machine.at(file), { force: true });
}
