/**
 * Removes an installation: stops its units, ends the pods, and deletes the recorded files. The data of the
 * node stays unless the caller wants it deleted.
 */

import { existsSync, readdirSync, readlinkSync, rmdirSync, rmSync } from 'node:fs';
import { messageOf } from '../../base/message-of.ts';
import type { AddonUnit } from '../../components/declaration.ts';
import { removeFirewallEntries } from './firewall/update-firewall.ts';
import { keepChoices } from './kept-choices.ts';
import { ownMounts, removeLeftovers } from './leftovers.ts';
import type { Machine } from './machine.ts';
import { engineUnit } from './own-units.ts';
import { packageUnits } from './package/package-units.ts';
import { installPaths } from './paths.ts';
import type { InstallationRecord } from './record.ts';
import { isTaken } from './write-installation.ts';

/** Files that the services create while they run. */
const runtimeFiles = [installPaths.runtime, '/run/trivet-emulation.env', installPaths.staged];

/**
 * @returns a sentence for each thing that could not be removed. If the list is not empty, the user should
 * repeat the command.
 */
export function removeInstallation(
  machine: Machine,
  record: InstallationRecord,
  { deleteData, addonUnits }: { readonly deleteData: boolean; readonly addonUnits: readonly AddonUnit[] },
): readonly string[] {
  machine.run('systemctl', [
    'disable',
    '--quiet',
    ...record.units.filter((unit) => isEnabled(unit, addonUnits)),
  ]);
  const instances = record.units.map((unit) => unit.replace('@.', '@*.'));
  machine.run('systemctl', ['stop', ...instances]);
  const problems = [...closeFirewall(machine, record), ...removeLeftovers(machine, record)];
  // The repetition needs the program.
  if (problems.length > 0) return problems;
  // Deleting would go on inside of a mount, and erase the files of a NAS or of another disk.
  const [mounted] = deleteData || record.units.includes(engineUnit) ? ownMounts(machine, deleteData) : [];
  if (mounted !== undefined)
    return [`${mounted} is still mounted, so no files were deleted. Unmount it, or restart the machine.`];
  try {
    if (!deleteData) keepChoices(machine, record);
  } catch (error) {
    return [`The configuration cannot be kept with the data: ${messageOf(error)}`];
  }
  const data = deleteData ? [installPaths.data, installPaths.podLogs, ...logLinks(machine)] : [];
  // Another program may have replaced the link by a directory of its own.
  const isForeign = isTaken(machine, { path: installPaths.kubeletLink, target: installPaths.kubelet });
  const files = record.files.filter((file) => !isForeign || file !== installPaths.kubeletLink);
  for (const file of [...runtimeFiles, ...files, ...data]) problems.push(...remove(machine, file));
  if (deleteData) removeIfEmpty(machine, installPaths.podLogLinks);
  // The record is deleted last, so that an interrupted removal can be repeated.
  problems.push(...(problems.length === 0 ? remove(machine, installPaths.record) : []));
  for (const directory of record.directories.toReversed()) removeIfEmpty(machine, directory);
  machine.run('systemctl', ['daemon-reload']);
  // Without this command, systemd would still list units that have failed.
  machine.run('systemctl', ['reset-failed', ...instances]);
  return problems;
}

function closeFirewall(machine: Machine, { firewall = 'none' }: InstallationRecord): readonly string[] {
  if (firewall === 'none') return [];
  try {
    removeFirewallEntries(machine);
    return [];
  } catch (error) {
    return [`Trivet's entries are still in the firewall: ${messageOf(error)}`];
  }
}

/**
 * Whether systemd starts the unit at boot. Other units have no [Install] section, and `systemctl disable`
 * would print a long explanation for them.
 */
function isEnabled(unit: string, addonUnits: readonly AddonUnit[]): boolean {
  const ofAddons = addonUnits.flatMap(({ name, wantedBy }) => (wantedBy === null ? name : []));
  const ofPackage = packageUnits().flatMap(({ name, wantedBy }) => (wantedBy === null ? name : []));
  return !['trivet-containerd.service', 'trivet-helper.service', ...ofAddons, ...ofPackage].includes(unit);
}

function logLinks(machine: Machine): readonly string[] {
  const { podLogs, podLogLinks } = installPaths;
  if (!existsSync(machine.at(podLogLinks))) return [];
  return readdirSync(machine.at(podLogLinks), { withFileTypes: true })
    .filter((entry) => entry.isSymbolicLink())
    .map(({ name }) => `${podLogLinks}/${name}`)
    .filter((link) => readlinkSync(machine.at(link)).startsWith(`${podLogs}/`));
}

function remove(machine: Machine, file: string): readonly string[] {
  try {
    rmSync(machine.at(file), { recursive: true, force: true });
    return [];
  } catch (error) {
    return [`${file} could not be deleted: ${(error as Error).message}`];
  }
}

/** Removes the directory if it is empty. Other programs may have put files into it since the installation. */
function removeIfEmpty(machine: Machine, directory: string): void {
  try {
    rmdirSync(machine.at(directory));
  } catch (error) {
    // An administrator may also have made it a link or a mount point.
    const { code = '' } = error as NodeJS.ErrnoException;
    if (!['ENOENT', 'ENOTEMPTY', 'ENOTDIR', 'EBUSY'].includes(code)) throw error;
  }
}
