/** Writes the units and settings of the version that this executable belongs to, and starts its units. */
import fs from 'node:fs';
import path from 'node:path';
import type { AddonUnit } from '../../../components/declaration.ts';
import { chooseEngine } from '../engine.ts';
import { InstallError } from '../install-error.ts';
import type { Machine } from '../machine.ts';
import type { PackedFiles } from '../packed-files.ts';
import { installPaths } from '../paths.ts';
import { planFiles } from '../plan-files.ts';
import { readRecord, writeRecord } from '../record.ts';
import { startUnits, writeInstallation } from '../write-installation.ts';
import { libraryNames, versionNames } from './layout.ts';
import { earlierFilesName } from './remove-unused.ts';

export interface Activation {
  /** The version's real directory. */
  readonly directory: string;
  readonly version: string;
  readonly packed: PackedFiles;
  readonly addonUnits: readonly AddonUnit[];
}

/** Runs at every start. It touches systemd only if something has changed. */
export function activate(machine: Machine, { directory, version, packed, addonUnits }: Activation): void {
  const choices = readRecord(machine)?.package;
  if (choices === undefined)
    throw new InstallError(`${installPaths.record} names no package: repeat trivet install.`);
  const plan = planFiles(packed, choices.hasContainers ? chooseEngine(true) : null, null, addonUnits, {
    hasNetworkManager: fs.existsSync(machine.at(path.dirname(installPaths.networkManager))),
    userspaceTunnel: choices.userspaceTunnel,
    recipeConfig: fs.readFileSync(path.join(directory, versionNames.configuration), 'utf8'),
  });
  moveEarlierFiles(machine);
  const changed = writeInstallation(machine, { plan, version, executable: null, engineArchive: null });
  const activated = path.basename(directory);
  if (changed.length === 0 && choices.activated === activated) return;
  startUnits(machine, plan, [installPaths.program, ...changed]);
  writeRecord(machine, { ...readRecord(machine)!, package: { ...choices, activated } });
}

/** An installation without a package has directories in place of links, and running pods use their files. */
function moveEarlierFiles(machine: Machine): void {
  const target = machine.at(path.join(installPaths.library, libraryNames.store, earlierFilesName(machine)));
  for (const directory of [installPaths.engine, installPaths.images].map(machine.at)) {
    if (!fs.lstatSync(directory, { throwIfNoEntry: false })?.isDirectory()) continue;
    fs.mkdirSync(target, { recursive: true });
    fs.renameSync(directory, fs.mkdtempSync(path.join(target, 'files-')));
  }
}
