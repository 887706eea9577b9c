/**
 * Implements `trivet config machine`: gives the machine the settings in `machine.yaml` on its boot partition.
 * It runs as root before the network starts. The system's configuration is read-only, so the settings become
 * files below `/run`. An invalid file must not leave the machine without a network. So the file's last valid
 * version is used, or, if there is none, the image's own settings.
 */

import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { describeIgnored, type Sight } from '../layers.ts';
import { lookForFile, readIfPresent } from '../source-files.ts';
import { YamlFaultsError } from '../yaml-faults.ts';
import { machineFileName } from './machine-schema.ts';
import { wifiDropIn } from './network-files.ts';
import { type ReadSettings, readSettings, settingsFiles } from './read-settings.ts';
import { encodeMachineState, type MachineState, machineStateFile } from './state-file.ts';
import { recipeLineFor, uplinkPrograms } from './uplink-files.ts';

export interface MachinePaths {
  readonly file: string;
  /** The file's last valid version. The agent writes it. */
  readonly kept: string;
  /** Whether the data partition is mounted. The file `kept` is on that partition. */
  readonly isDataMounted: () => boolean;
  /** The directory with the system's files. */
  readonly root: string;
}

export const machinePaths: MachinePaths = {
  file: `/efi/${machineFileName}`,
  kept: `/var/lib/trivet/${machineFileName}`,
  isDataMounted: () => statSync('/var').dev !== statSync('/').dev,
  root: '/',
};

const lookAgainMilliseconds = 200;

/** The settings that the machine gets, and why. */
interface Choice extends Pick<MachineState, 'serves' | 'problem' | 'text'> {
  /** Null if the machine keeps the settings of its image. */
  readonly read: ReadSettings | null;
}

const nothing: Choice = { serves: 'nothing', problem: null, text: null, read: null };

/** @param limitMilliseconds the longest time to wait for the data partition if the file has a fault */
export async function setUpMachine(paths: MachinePaths, limitMilliseconds: number): Promise<MachineState> {
  const { sight, remarks } = lookForFile(paths.file);
  const { read, ...chosen } = await choose(sight, paths, limitMilliseconds);
  const hostNameFile = path.join(paths.root, 'proc/sys/kernel/hostname');
  const imageHostName = readFileSync(hostNameFile, 'utf8').trim();
  const hostName = read === null ? null : hostNameIn(read, paths.root);
  const files = read === null ? [] : settingsFiles(read.settings);
  for (const { path: file, content, mode = 0o644 } of files)
    replaceFile(path.join(paths.root, file), content, mode);
  if (hostName !== null) writeFileSync(hostNameFile, hostName.value);
  const state: MachineState = {
    place: paths.file,
    ...chosen,
    remarks: [...remarks, ...(read === null ? [] : remarksOn(read, paths))],
    hostName,
    ...(read?.settings.node === undefined ? {} : { node: nodeFieldsIn(read) }),
    imageHostName,
  };
  replaceFile(path.join(paths.root, machineStateFile), encodeMachineState(state), 0o600);
  return state;
}

async function choose(sight: Sight, paths: MachinePaths, limitMilliseconds: number): Promise<Choice> {
  if (sight.kind === 'nothing' || sight.kind === 'away') return nothing;
  const now = sight.kind === 'text' ? tryRead(sight.text, paths.file) : { fault: sight.problem };
  if (sight.kind === 'text' && 'settings' in now)
    return { serves: 'now', problem: null, text: sight.text, read: now };
  const problem = 'fault' in now ? now.fault : null;
  await waitForData(paths, limitMilliseconds);
  const text = readIfPresent(paths.kept);
  const kept = text === null ? null : tryRead(text, `${paths.file}, as last read`);
  if (kept !== null && 'settings' in kept) return { serves: 'kept', problem, text: null, read: kept };
  // If the boot partition is not mounted, report no problem, because this machine may not have such a file at
  // all.
  return { ...nothing, problem: isEmpty(path.dirname(paths.file)) ? null : problem };
}

function tryRead(text: string, place: string): ReadSettings | { readonly fault: string } {
  try {
    return readSettings(text, place, 'ignored');
  } catch (error) {
    if (!(error instanceof YamlFaultsError)) throw error;
    return { fault: error.message };
  }
}

/**
 * Waits until the data partition is mounted. This delays only the network, because the agent has to wait for
 * the partition anyway.
 */
async function waitForData({ isDataMounted }: MachinePaths, limitMilliseconds: number): Promise<void> {
  const deadline = performance.now() + limitMilliseconds;
  while (!isDataMounted() && performance.now() < deadline) await pause(lookAgainMilliseconds);
}

function isEmpty(directory: string): boolean {
  return !existsSync(directory) || readdirSync(directory).length === 0;
}

function hostNameIn({ settings, lineOf }: ReadSettings, root: string): MachineState['hostName'] {
  if (settings.hostname === undefined) return null;
  // The initrd makes the image's host name in the same way.
  const id = readFileSync(path.join(root, 'etc/machine-id'), 'utf8').slice(0, 8);
  return { value: settings.hostname.replace('{id}', id), line: lineOf(['hostname']) };
}

function nodeFieldsIn({ settings, lineOf }: ReadSettings): MachineState['node'] {
  return Object.entries(settings.node ?? {}).map(([field, value]) => ({
    field,
    value,
    line: lineOf(['node', field]),
  }));
}

function remarksOn({ settings, ignored, lineOf }: ReadSettings, { file, root }: MachinePaths): string[] {
  const needsWifi = (settings.network.wifi?.networks ?? []).length > 0;
  const [, image = ''] =
    /^IMAGE_ID=(.*)$/m.exec(readIfPresent(path.join(root, 'usr/lib/os-release')) ?? '') ?? [];
  const noWifi = `${file}, line ${lineOf(['network', 'wifi'])}: network.wifi: the image ${image} has no driver and no program for Wi-Fi. Build an image from a recipe with "network: { wifi: {} }".`;
  const link = settings.network.secondUplink?.link;
  const program = uplinkPrograms[link === 'modem' ? 'modem' : 'unit'];
  const noUplink = `${file}, line ${lineOf(['network', 'secondUplink'])}: network.secondUplink: the image ${image} lacks the programs, so the link is not used. Build an image from a recipe with ${recipeLineFor(link)}.`;
  return [
    ...ignored.map(describeIgnored),
    ...(link !== undefined && !existsSync(path.join(root, program)) ? [noUplink] : []),
    ...(needsWifi && !existsSync(path.join(root, wifiDropIn)) ? [noWifi] : []),
  ];
}

/** Replaces the file in one step. No sync is needed, because the file is in memory. */
export function replaceFile(file: string, content: string, mode: number): void {
  mkdirSync(path.dirname(file), { recursive: true, mode: 0o755 });
  writeFileSync(`${file}.new`, content, { mode: 0o600 });
  chmodSync(`${file}.new`, mode);
  renameSync(`${file}.new`, file);
}
