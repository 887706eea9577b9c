/**
 * Does the work of a machine's boot loader and initrd, at boot and in place of each restart of an update:
 * chooses a slot, counts its tries, and makes its version the running one. Pods continue to run meanwhile.
 */
import fs from 'node:fs';
import path from 'node:path';
import { syncDirectory, writeFileDurably } from '../../../base/files/durable.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { DevicePaths } from '../../updates/device.ts';
import { type FileEntry, listFileEntries } from '../../updates/file-entries.ts';
import { replaceSlotNote } from '../../updates/notes.ts';
import { InstallError } from '../install-error.ts';
import { type Machine, requireSuccess } from '../machine.ts';
import { installPaths } from '../paths.ts';
import { libraryNames, versionDirectory, versionNames } from './layout.ts';
import { healthUnit } from './package-units.ts';
import { removeUnused } from './remove-unused.ts';
import { unpackSlot } from './unpack-slot.ts';

export interface StartOptions {
  readonly machine: Machine;
  readonly paths: DevicePaths;
  readonly tell: (sentence: string) => void;
}

const agentUnit = 'trivet.service';
const activationSeconds = '600';

/** @throws InstallError if no slot can start */
export async function startSlot(options: StartOptions): Promise<void> {
  const { machine, paths } = options;
  const isRequested = fs.existsSync(paths.powerRequests.reboot);
  fs.rmSync(paths.powerRequests.reboot, { force: true });
  const isRunning = machine.run('systemctl', ['is-active', agentUnit]).output.trim() !== 'inactive';
  let isTrial = false;
  try {
    isTrial = (await startBestEntry(options, isRunning)).triesLeft !== null;
    if (isTrial) requireSuccess(machine, 'systemctl', ['restart', '--no-block', healthUnit]);
  } finally {
    // At boot, systemd starts the agent, unless the administrator has disabled it.
    if (isRunning || isRequested || isTrial) machine.run('systemctl', ['start', '--no-block', agentUnit]);
  }
}

async function startBestEntry(options: StartOptions, isRunning: boolean): Promise<FileEntry> {
  const { paths, tell } = options;
  const reasons: string[] = [];
  for (const broken = new Set<string>(); ;) {
    const entries = listFileEntries(paths);
    tidy(options, entries);
    const entry = entries.find(({ slot }) => !broken.has(slot));
    if (entry === undefined) throw new InstallError(`No version can start. ${reasons.at(-1) ?? ''}`);
    try {
      countTry(entry);
      tell(`Starting version ${entry.version} from slot ${entry.slot}.`);
      await startEntry(options, entry, isRunning);
      linkEarlierImages(
        options,
        entries.find(({ slot }) => slot !== entry.slot),
      );
      return entry;
    } catch (error) {
      reasons.push(`Version ${entry.version} cannot start: ${messageOf(error)}`);
      tell(reasons.at(-1)!);
      // A try that was not counted would be repeated for ever.
      if (!entry.triesLeft || fs.existsSync(entry.file)) broken.add(entry.slot);
    }
  }
}

/** Lets the running version do this work from now on, if it is good. A failure must not stop the start. */
function tidy({ machine, tell }: StartOptions, entries: readonly FileEntry[]): void {
  try {
    const current = fs.readlinkSync(inLibrary(machine, libraryNames.current));
    if (entries.some((entry) => entry.triesLeft === null && directoryOf(entry) === current))
      replaceLink(inLibrary(machine, libraryNames.loader), current);
    removeUnused(machine, entries.map(directoryOf));
  } catch (error) {
    tell(`Earlier versions cannot be deleted: ${messageOf(error)}`);
  }
}

function countTry({ file, nextName }: FileEntry): void {
  fs.renameSync(file, path.join(path.dirname(file), nextName));
  syncDirectory(path.dirname(file));
}

async function startEntry({ machine, paths }: StartOptions, entry: FileEntry, isRunning: boolean) {
  const directory = await unpackSlot(machine, machine.at(installPaths.library), entry.verity);
  if (isRunning) requireSuccess(machine, 'systemctl', ['stop', agentUnit]);
  replaceLink(inLibrary(machine, libraryNames.current), directory);
  noteRunning(paths, entry);
  // A real restart would empty /run.
  fs.rmSync(paths.lastOutcome, { force: true });
  const program = path.join(installPaths.library, directory, versionNames.program);
  const { status, output } = machine.run('timeout', [activationSeconds, program, 'update', 'activate']);
  if (status === 0) return;
  const reason = `Version ${entry.version} cannot be activated: ${output.trim().slice(-400) || `exit code ${status}`}`;
  if (entry.triesLeft !== null) replaceSlotNote(paths, { kind: 'unhealthy', version: entry.version, reason });
  throw new InstallError(reason);
}

/** Writes only what has changed, so that a machine with a full disk still starts. */
export function noteRunning(paths: DevicePaths, { slot, commandLine }: FileEntry): void {
  for (const [file, text] of [
    [paths.slot, slot],
    [paths.kernelCommandLine, commandLine],
  ] as const)
    if (!fs.existsSync(file) || fs.readFileSync(file, 'utf8') !== text) writeFileDurably(file, text);
}

function linkEarlierImages({ machine }: StartOptions, other: FileEntry | undefined): void {
  if (other === undefined) return;
  const images = path.join(directoryOf(other), versionNames.images);
  replaceLink(inLibrary(machine, libraryNames.earlierImages), images);
}

export function replaceLink(link: string, target: string): void {
  if (fs.lstatSync(link, { throwIfNoEntry: false }) && fs.readlinkSync(link) === target) return;
  fs.rmSync(`${link}.new`, { force: true });
  fs.symlinkSync(target, `${link}.new`);
  fs.renameSync(`${link}.new`, link);
  syncDirectory(path.dirname(link));
}

function directoryOf({ verity }: FileEntry): string {
  return versionDirectory(verity.rootHash);
}

function inLibrary(machine: Machine, name: string): string {
  return path.join(machine.at(installPaths.library), name);
}
