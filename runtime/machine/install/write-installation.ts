/** Writes the files of an installation, and starts its units. A repeated run upgrades the installation. */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  globSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import path from 'node:path';
import { isClusterLink } from '../../base/cluster-network.ts';
import { writeFileDurably } from '../../base/files/durable.ts';
import { readTunnelName, saveTunnelName } from '../../base/files/tunnel-files.ts';
import { unpackEngine } from './engine.ts';
import type { FirewallMode } from './firewall/entries.ts';
import { firewallUnit } from './host-units.ts';
import { type Machine, requireSuccess } from './machine.ts';
import { observeTunnel } from './observe-tunnel.ts';
import { installPaths } from './paths.ts';
import type { InstallationPlan, PlannedFile, PlannedLink } from './plan-files.ts';
import { type InstallationRecord, readRecord, writeRecord } from './record.ts';

export interface Installation {
  readonly plan: InstallationPlan;
  /** The running executable, which is copied. */
  readonly executable: string;
  readonly version: string;
  /** A checked archive with the container engine. Null leaves the engine as it is. */
  readonly engineArchive: string | null;
  /** Default: that of the existing installation. */
  readonly firewall?: FirewallMode | undefined;
}

/** Returns whether something was changed. */
export function writeInstallation(machine: Machine, installation: Installation): boolean {
  const { plan, executable, version, engineArchive } = installation;
  const before = readRecordOrNull(machine);
  const foreign = plan.links.filter((link) => link.isOptional && isTaken(machine, link));
  const links = plan.links.filter((link) => !foreign.includes(link));
  const ownBefore = (before?.files ?? []).filter((file) => !foreign.some((link) => link.path === file));
  const files = [...plan.files, ...links].map((file) => file.path);
  const hasEngine = engineArchive !== null || existsSync(machine.at(installPaths.engine));
  const all = [
    installPaths.program,
    installPaths.config,
    ...files,
    ...(hasEngine ? [installPaths.engine] : []),
  ];
  const record: InstallationRecord = {
    format: 1,
    version,
    files: unique(all),
    directories: unique([
      ...(before?.directories ?? []),
      ...missingDirectories(machine, [installPaths.record, ...all]),
    ]),
    units: plan.units.map((unit) => unit.name),
    kernelSettings: { ...readKernelSettings(machine, plan), ...before?.kernelSettings },
    // The user of an earlier version has opened the ports by hand, perhaps only for some clients.
    firewall: installation.firewall ?? (before === null ? 'all' : (before.firewall ?? 'pods')),
  };
  makeDirectory(machine, installPaths.library);
  writeRecord(machine, { ...record, files: unique([...record.files, ...ownBefore]) });
  if (engineArchive !== null) unpackEngine(machine, engineArchive);
  const [data, tunnel] = [machine.at(installPaths.data), observeTunnel(machine).name];
  if (tunnel !== readTunnelName(data)) saveTunnelName(data, tunnel);
  const changes = [
    engineArchive !== null,
    copyProgram(machine, executable),
    ...plan.files.map((file) => writeFile(machine, file)),
    ...links.map((link) => writeLink(machine, link)),
  ];
  allowPrograms(machine);
  if (files.includes(installPaths.networkManager)) machine.run('nmcli', ['general', 'reload', 'conf']);
  const outdated = ownBefore.filter((file) => !record.files.includes(file));
  for (const file of outdated) rmSync(machine.at(file), { recursive: true, force: true });
  writeRecord(machine, record);
  return outdated.length > 0 || changes.includes(true);
}

/** Whether something other than this link is at the link's path. */
export function isTaken(machine: Machine, link: PlannedLink): boolean {
  const place = machine.at(link.path);
  const found = lstatSync(place, { throwIfNoEntry: false });
  return found !== undefined && !(found.isSymbolicLink() && readlinkSync(place) === link.target);
}

/**
 * Gives the programs the label `bin_t`. With SELinux (Fedora, RHEL), systemd starts only programs with this
 * label.
 */
function allowPrograms(machine: Machine): void {
  if (existsSync(machine.at('/sys/fs/selinux/enforce')))
    machine.run('chcon', ['--recursive', '--type=bin_t', installPaths.library]);
}

/**
 * Returns null if the record is missing or damaged. The installation then writes a new record, with the same
 * paths.
 */
function readRecordOrNull(machine: Machine): InstallationRecord | null {
  try {
    return readRecord(machine);
  } catch {
    return null;
  }
}

/** Enables and starts the units. Restarts the agent if something has changed. Throws `InstallError`. */
export function startUnits(machine: Machine, { units }: InstallationPlan, hasChanged: boolean): void {
  const own = units.filter((unit) => unit.wantedBy !== null).map((unit) => unit.name);
  control(machine, ['daemon-reload']);
  control(machine, ['enable', '--quiet', ...own]);
  // `trivet install` has just done the work of the firewall's service.
  const others = own.filter((name) => !['trivet.service', firewallUnit].includes(name));
  // A socket unit gets new addresses only when it starts, and it cannot start while its service runs.
  if (hasChanged && others.includes('trivet-dns.socket'))
    control(machine, ['stop', 'trivet-dns.socket', 'trivet.service']);
  control(machine, ['start', ...others]);
  // Restart the container engine and the helper if something has changed. Pods continue to run meanwhile.
  const started = units
    .filter((unit) => unit.wantedBy === null && !unit.keepsRunning)
    .map((unit) => unit.name);
  if (hasChanged && started.length > 0) control(machine, ['try-restart', ...started]);
  // The agent reports when it is ready, which can take minutes on a slow machine. So do not wait here.
  control(machine, [hasChanged ? 'restart' : 'start', '--no-block', 'trivet.service']);
}

function control(machine: Machine, words: readonly string[]): void {
  requireSuccess(machine, 'systemctl', words);
}

/**
 * Settings that change on a node with containers, besides those of `containers.sysctl`. A removal restores
 * them. The limit of tracked connections is left out, because lowering it could drop the host's connections.
 */
const kernelSettings = [
  // The kernel changes this setting when the first WireGuard interface is created.
  'net/ipv4/conf/all/send_redirects',
  'net/ipv6/conf/all/forwarding',
];

function readKernelSettings(machine: Machine, { files }: InstallationPlan): Readonly<Record<string, string>> {
  const listed = String(files.find((file) => file.path.endsWith('/containers.sysctl'))?.content ?? '');
  const names = (listed.match(/^[\w.]+(?= =)/gm) ?? []).map((name) => name.replaceAll('.', '/'));
  // The network plugin raises `accept_ra`, so that the machine keeps its routers.
  const ofLinks = globSync('net/ipv6/conf/*/accept_ra', { cwd: machine.at('/proc/sys') }).filter(
    (name) => !isClusterLink(name.split('/')[3] ?? ''),
  );
  const present = [...kernelSettings, ...names, ...ofLinks].filter((name) =>
    existsSync(machine.at(`/proc/sys/${name}`)),
  );
  return Object.fromEntries(
    present.map((name) => [name, readFileSync(machine.at(`/proc/sys/${name}`), 'utf8').trim()]),
  );
}

/** Returns the missing parent directories of these files, the outermost first. */
function missingDirectories(machine: Machine, files: readonly string[]): readonly string[] {
  const parents = files.flatMap((file) => {
    const directories: string[] = [];
    for (let at = path.dirname(file); at !== '/'; at = path.dirname(at)) directories.unshift(at);
    return directories;
  });
  return unique(parents).filter((directory) => !existsSync(machine.at(directory)));
}

function makeDirectory(machine: Machine, directory: string): void {
  mkdirSync(machine.at(directory), { recursive: true, mode: 0o755 });
}

/** Replaces the program by renaming, because the old one may be running. */
function copyProgram(machine: Machine, executable: string): boolean {
  const target = machine.at(installPaths.program);
  if (existsSync(target) && readFileSync(target).equals(readFileSync(executable))) return false;
  const unfinished = `${target}.new`;
  copyFileSync(executable, unfinished);
  chmodSync(unfinished, 0o755);
  renameSync(unfinished, target);
  return true;
}

function writeFile(machine: Machine, { path: file, content, mode }: PlannedFile): boolean {
  const target = machine.at(file);
  makeDirectory(machine, path.dirname(file));
  const isSame = existsSync(target) && readFileSync(target).equals(Buffer.from(content));
  if (!isSame) writeFileDurably(target, content, mode);
  // Set the mode explicitly, because it must not depend on the user's umask.
  chmodSync(target, mode);
  return !isSame;
}

function writeLink(machine: Machine, { path: file, target }: PlannedLink): boolean {
  const place = machine.at(file);
  makeDirectory(machine, path.dirname(file));
  const old = lstatSync(place, { throwIfNoEntry: false });
  if (old?.isSymbolicLink() && readlinkSync(place) === target) return false;
  if (old !== undefined) rmSync(place);
  symlinkSync(target, place);
  return true;
}

function unique(texts: readonly string[]): string[] {
  return [...new Set(texts)];
}
